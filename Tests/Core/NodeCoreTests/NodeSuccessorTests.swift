import Balancing
import Membership
import Testing
import VRRP
import Wire

@testable import NodeCore

@Suite("A node with a new ID continues with what has changed since startup")
struct NodeSuccessorTests {
    /// The successor of the bench's node, after it has run for two seconds.
    private func successor(of bench: Bench) -> Node {
        var next = Bench(peers: [1], configuration: bench.node.successorConfiguration)
        next.call { node, _ in
            node.inheritReports(from: bench.node)
            return []
        }
        next.run(for: .seconds(2))
        return next.node
    }

    private func gossipedInfo(of node: Node) throws -> MemberInfo {
        try #require(node.snapshot.members.first { $0.id == node.session.node }).info
    }

    @Test("it gossips the private pages of the last reload", arguments: [7, nil] as [UInt32?], [false, true])
    func privatePages(fingerprint: UInt32?, isReloadedAfterStop: Bool) throws {
        var configuration = Bench().node.configuration
        configuration.privatePagesFingerprint = 1
        var bench = Bench(configuration: configuration)
        if isReloadedAfterStop { bench.call { node, now in node.stopNow(at: now) } }
        bench.call { node, now in node.setPrivatePagesFingerprint(fingerprint, at: now) }
        #expect(try gossipedInfo(of: successor(of: bench)).protectedPathsHash == fingerprint ?? 0)
    }

    @Test("on Wi-Fi, it ranks behind cables once the daemon has reported the interfaces")
    func wifi() throws {
        var bench = Bench()
        bench.call { node, now in node.setOnWiFi(true, at: now) }
        var next = successor(of: bench)
        _ = next.setOnWiFi(true, at: next.lastTickAt)
        #expect(try gossipedInfo(of: next).isOnWiFi)
        #expect(next.routers.first?.vrrp.priority == CablePreference.wifiPriority)
    }

    @Test("it has the keys of the last reload")
    func keys() {
        var random = SeededGenerator(seed: 2)
        let key = ClusterKey(using: &random)
        var bench = Bench()
        bench.call { node, now in node.applyConfiguredKeys(SealingKeys(key), at: now) }
        #expect(bench.node.successorConfiguration.keyRing?.newest.key == key)
    }

    @Test("it keeps the reports that the daemon sends only after a change")
    func reports() throws {
        let programs = [ProgramReport(app: "book", release: 1, failedRelease: 0)]
        var bench = Bench()
        bench.call { node, now in node.reportPrograms(programs, at: now) }
        bench.call { node, now in node.setReleaseSourcesUnreachable(true, at: now) }
        let node = successor(of: bench)
        #expect(node.apps.programs == programs)
        #expect(try gossipedInfo(of: node).cannotFetchReleases)
    }
}
