import Testing
import Wire

@testable import Simulator

@Suite("Nodes that lose the owner's work are found out")
struct WorkMutationTests {
    private static let site = RecordContents.hostNames[0]

    /// Runs commands on one host while the other is off, then the reverse, and then starts both. Expects that only
    /// nodes with the flaw violate the checker.
    private func expect(_ checker: any Checker, finds flaw: Flaw, _ earlier: [Intervention], _ later: [Intervention]) {
        for isFlawed in [false, true] {
            var network = NodeNetwork.ofNodes(2, flaw: { _ in isFlawed ? flaw : nil })
            network.checkers = [checker]
            for (id, commands) in zip(network.hosts, [earlier, later]) {
                for other in network.hosts { network.apply(.unplug(other)) }
                network.apply(.start(id, keepingDisk: true))
                network.run(for: .seconds(3))
                for command in commands {
                    network.apply(.intervene(command, id))
                    network.run(for: .seconds(1))
                }
            }
            network.startAll()
            network.run(for: .seconds(5))
            #expect(network.violations.count == (isFlawed ? 1 : 0), "\(network.failureReport)")
        }
    }

    @Test("the higher number wins")
    func higherNumber() {
        let commands: [(UInt64) -> Intervention] = [
            { .publish($0) }, { .publishSite(Self.site, $0) },
            { .changeSettings([.setting("name", to: "v\($0)")]) },
        ]
        for command in commands {
            expect(LatestWorkWins(), finds: .ignoresWallClock, [command(1), command(2)], [command(3)])
        }
    }

    @Test("the loser is dropped")
    func loser() { expect(NoReleaseIsLost(), finds: .dropsLosers, [.publish(1 << 32)], [.publish(2 << 32)]) }

    @Test("a removal covers what it hasn't seen")
    func removal() {
        expect(
            NoReleaseIsLost(), finds: .removesUnseenReleases,
            [.publishSite(Self.site, 1), .removeSite(Self.site)],
            [.publishSite(Self.site, 2)])
    }

    @Test("a revocation ends with the power")
    func revocation() {
        expect(NoRevokedTokenReturns(), finds: .losesLastRevocation, [.addToken(1), .revokeToken], [])
    }

    @Test("an acknowledged change is only in memory")
    func storage() {
        expect(AcknowledgedWorkIsOnDisk(), finds: .losesSiteWrites, [.publish(1)], [])
        expect(AcknowledgedWorkIsOnDisk(), finds: .losesLastRevocation, [.addToken(1), .revokeToken], [])
    }
}
