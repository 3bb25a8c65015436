import Testing
import VRRP
import Wire

@testable import NodeCore

@Suite("Wi-Fi beside routers that add no margin")
struct WiFiTimeoutTests {
    @Test("in standard mode, only Wi-Fi at the default interval gets more time", arguments: [false, true], [2, 3])
    func standardMode(_ isOnWiFi: Bool, _ interval: Int) {
        var bench = StandardBench()
        var settings = bench.node.liveSettings
        settings.interval = UInt16(interval)
        bench.call { node, now in node.reconfigure(settings, at: now) + node.setOnWiFi(isOnWiFi, at: now) }
        bench.run(for: .seconds(3))
        let adapts = isOnWiFi && interval == 2
        #expect(bench.wanted.advertisements.last?.interval == (adapts ? 20 : settings.interval))
        bench.hear(200, interval: 2)
        bench.run(for: .milliseconds(400))
        #expect(bench.state() == (adapts ? .backup : .active))
        bench.run(for: .milliseconds(100))
        #expect(bench.state() == .active)
    }

    @Test("an earlier version is told to wait longer for a holder on Wi-Fi", arguments: [false, true])
    func earlierVersion(_ isOnWiFi: Bool) throws {
        // The bench's peers don't report their medium.
        var bench = Bench(peers: [1])
        bench.call { node, now in node.setOnWiFi(isOnWiFi, at: now) }
        bench.run(for: .seconds(5))
        let payload = try #require(bench.peers[0].advertisements.last)
        #expect(try Advertisement.decode(sealed: payload.dropFirst()).interval == (isOnWiFi ? 20 : 2))
    }
}
