import Membership
import NodeCore
import Testing
import VRRP
import Wire

@Suite("What a node is told")
struct NodeMessageTests {
    /// A node that has met one peer.
    func bench() -> Bench {
        var bench = Bench(peers: [1])
        bench.run(for: .seconds(3))
        _ = bench.take()
        return bench
    }

    static let unreadable: [([UInt8], String)] = [
        ([0x80], "unknown message kind"), ([0x70], "malformed word of an app"),
        ([0xFF, 1, 2, 3], "unknown message kind"),
        ([0x2F, 0x31], "unknown message kind"), ([0x20], "malformed advertisement"),
        ([0x20, 0x31, 51, 100, 9, 0, 2, 0, 0], "malformed advertisement"),
        ([0x30], "malformed command"), ([0x30, 1, 2, 3], "malformed command"), ([0x30, 99], "unknown command"),
        ([0x30, 1] + [UInt8](repeating: 0, count: 18), "malformed command"),
    ]

    @Test("what can't be understood is counted and skipped", arguments: unreadable)
    func strange(_ payload: [UInt8], _ reason: String) throws {
        var bench = bench()
        let before = bench.snapshot
        try bench.say(payload)
        #expect(bench.ignored(reason) == 1)
        #expect(bench.take().isEmpty)
        #expect(bench.snapshot.members == before.members)
        bench.run(for: .seconds(1))
        #expect(bench.signal == before.signal)
    }

    @Test("an advertisement of a virtual router that is not configured is counted")
    func otherRouter() throws {
        var bench = bench()
        try bench.advertise(255, virtualRouter: 52, address: .v4(0x0A00_00FB))
        #expect(bench.ignored("advertisement of a virtual router that is not configured here") == 1)
        #expect(bench.state == .active)
    }

    @Test("a datagram that no key of ours opens is counted, and nothing else")
    func dropped() {
        var bench = bench()
        bench.deliver([1, 2, 3], from: bench.peers[0].address)
        #expect(bench.snapshot.drops.total == 1 + bench.snapshot.drops[.unverified])
        #expect(bench.take().isEmpty)
    }
}
