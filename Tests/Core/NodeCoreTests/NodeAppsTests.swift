import Balancing
import NodeCore
import Testing
import Wire

@Suite("What nodes say of their apps")
struct NodeAppsTests {
    private static let report = UpstreamReport(app: "book", load: 3)

    private func bench() -> Bench {
        var bench = Bench(peers: [1, 2])
        bench.run(for: .seconds(2))
        _ = bench.take()
        return bench
    }

    /// What the node wants done with others' apps.
    private func news(_ actions: [Action]) -> [String] {
        actions.compactMap { action in
            switch action {
            case .setUpstreams(let reports, let node, _): "\(node.high): \(reports.map(\.app))"
            case .removeUpstreams(let node): "\(node.high): gone"
            default: nil
            }
        }
    }

    @Test("the others are told at once, and again each second")
    func telling() throws {
        var bench = bench()
        let told = { (bench: Bench) in bench.peers.map { $0.heard.count { $0.first == 0x70 } } }
        bench.call { node, now in node.reportApps([Self.report], at: now) }
        #expect(told(bench) == [1, 1])
        var busier = Self.report
        busier.load = 9
        bench.call { node, now in node.reportApps([busier], at: now) }
        #expect(told(bench) == [1, 1], "how busy it is can wait")
        bench.run(for: .milliseconds(3100))
        #expect(told(bench) == [4, 4])
        let last = try #require(bench.peers[0].heard.last { $0.first == 0x70 })
        #expect(try UpstreamReport.decode(last.dropFirst()) == [busier])
        bench.call { node, now in node.reportApps([], at: now) }
        bench.run(for: .seconds(3))
        #expect(told(bench) == [5, 5], "without apps there is nothing more to say")
    }

    @Test("a node's apps are used while it is heard")
    func hearing() throws {
        var bench = bench()
        let message = [0x70] + UpstreamReport.encodeMessage(of: [Self.report])
        try bench.say(message)
        #expect(news(bench.take()) == ["1: [\"book\"]"])
        bench.run(for: .seconds(3))
        #expect(news(bench.take()).isEmpty)
        bench.run(for: .seconds(1))
        #expect(news(bench.take()) == ["1: gone"], "it says nothing of them any more")
        try bench.say(message)
        _ = bench.take()
        bench.peers[0].isSilent = true
        bench.run(for: .milliseconds(1500))
        #expect(news(bench.take()) == ["1: gone"], "it is suspected before it is known to be dead")
    }
}
