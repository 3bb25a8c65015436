import LinuxPlatform
import NodeCore
import Testing
import Wire

@testable import BrambleDaemon

@Suite("Which addresses are asked for", .enabled(if: (try? ARPWatcher()) != nil, "needs packet sockets"))
struct ConflictProbeTests {
    @Test("an address that was given up is asked for anew when it comes again")
    func askedAnew() throws {
        let ip = IPAddress.v4(0x0A00_00FA)
        let link = Interface(index: 2, name: "eth0", mac: MACAddress(bytes: [2, 0, 0, 0, 0, 1]))
        var random = SeededGenerator(seed: 1)
        var probe = try ConflictProbe(
            for: [ip], of: KeyRing(SealingKeys(ClusterKey(using: &random))), poller: try Poller(), token: .init(0))
        probe.probeIfNeeded(for: ip, on: link, at: .zero)
        #expect(probe.isProbing(for: ip))
        try probe.monitor([])
        #expect(!probe.isProbing(for: ip))
        try probe.monitor([ip])
        probe.probeIfNeeded(for: ip, on: link, at: .zero)
        #expect(probe.isProbing(for: ip))
    }
}
