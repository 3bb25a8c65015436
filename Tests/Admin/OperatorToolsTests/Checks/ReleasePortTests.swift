import ControlAPI
import Exchange
import LinuxPlatform
import Testing
import Wire

@testable import OperatorTools

@Suite("The port over which releases travel")
struct ReleasePortTests {
    @Test("it is the port after that of gossip, on the same interface")
    func number() {
        let gossip = SocketAddress(ip: .v4(1), port: 7373)
        #expect(ReleasePort.address(forGossip: gossip) == SocketAddress(ip: .v4(1), port: 7374))
        #expect(ReleasePort.forGossipPort(.max) == 1)
    }

    @Test("a firewall is named with what to do; one node that can be reached is enough for new releases")
    func finding() throws {
        #expect(ReleasePortCheck.finding([:], port: 7374) == nil)
        #expect(ReleasePortCheck.finding(["oak": .accepted], port: 7374)?.severity == .good)
        let some = try #require(ReleasePortCheck.finding(["oak": .accepted, "elm": .timedOut], port: 7374))
        #expect(some.severity == .warning && some.message == "elm doesn't answer")
        let none = try #require(ReleasePortCheck.finding(["oak": .refused, "elm": .timedOut], port: 7374))
        #expect(none.severity == .problem && none.message == "elm doesn't answer, oak refuses connections")
        #expect(none.advice?.contains("Open TCP port 7374 in the firewall of elm and oak") == true)
    }

    @Test("a port that listens is told from one where nobody does")
    func knocks() throws {
        let listener = try LifelineListener(port: 0)
        let open = SocketAddress(ip: .v4(0x7F00_0001), port: listener.port)
        let closed = SocketAddress(ip: .v4(0x7F00_0001), port: try LifelineListener(port: 0).port)
        #expect(PortProbeBatch.run(addresses: [open, closed]) == [open: .accepted, closed: .refused])
        #expect(PortProbeBatch.run(addresses: []) == [:])
        withExtendedLifetime(listener) {}
    }
}
