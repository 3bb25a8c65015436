import Alerting
import ClusterState
import Testing
import Updates
import Wire

@testable import SystemUpdates

@Suite("The conditions of a rollout")
struct UpdateReportTests {
    /// Cards that share one replica of the records. They fetch a bundle at once, and never finish another task.
    private struct Cards {
        var systems: [SlotStatus]
        var unhealthyCard: Int?
        var replica = RecordReplica(node: NodeID(high: 0, low: 0), keyFingerprint: 1)

        func view(of index: Int) -> RolloutView {
            let members = systems.indices.map {
                RolloutMember(
                    id: NodeID(high: 0, low: UInt64($0)), name: "pi\($0)", presence: .alive,
                    isHealthy: $0 != unhealthyCard, isDraining: false)
            }
            return RolloutView(
                node: members[index].id, members: members, records: replica.records, isSynced: true,
                worker: members[0].id, system: systems[index])
        }

        mutating func report() -> UpdateReport {
            var rollouts = systems.map { _ in Rollout() }
            for second in 0..<10 {
                let now = Instant.zero.advanced(by: .seconds(second))
                for index in systems.indices {
                    let actions = rollouts[index].step(view(of: index), at: now)
                    actions.changes.apply(to: &replica)
                    if let task = actions.task, case .fetch = task {
                        rollouts[index].taskEnded(task, error: nil, at: now)
                    }
                }
            }
            return UpdateReport(summary: RolloutSummary(view(of: 0)), node: view(of: 0).node, isDismissed: false)
        }
    }

    private let old: SystemVersion
    private let new: SystemVersion

    init() throws {
        old = try #require(SystemVersion("1"))
        new = try #require(SystemVersion("2"))
    }

    @Test("an update that waits raises an alert, and sooner if it waits for consent", arguments: [true, false])
    func waitingAlert(needsConsent: Bool) throws {
        var cards = Cards(systems: [old, new].map { SlotStatus(version: $0, compatible: "pi") })
        cards.unhealthyCard = needsConsent ? 1 : 0
        #expect(cards.report().conditions.map(\.code) == [.oldVersion])
        let digest = String(repeating: "ab", count: 32)
        let bundle = try #require(UpdateBundle(version: new, compatible: "pi", digest: digest, size: 5))
        try UpdateCommands(cards.view(of: 0)).update(to: bundle, id: 1, allowsDowntime: false, retries: false)
            .apply(to: &cards.replica)
        let conditions = cards.report().conditions
        let condition = try #require(conditions.first { $0.code == .updateAvailable })
        #expect(condition.delayFactor == (needsConsent ? 20 : UpdateFeedReport.overdueFactor))
        #expect(condition.details.contains("bramble update continue") == needsConsent)
    }

    @Test("cards with different versions are told to install the newest one")
    func mixedVersions() {
        var cards = Cards(systems: [old, new, old].map { SlotStatus(version: $0, compatible: "pi") })
        #expect(
            cards.report().conditions.flatMap(\.warnings) == [
                "The cards run different versions: 2 on pi1; 1 on pi0 and pi2. "
                    + "To make them the same, install the newest one with `bramble update`."
            ])
    }

    @Test("if the newest version is blocked, a rollback is only suggested when it can work", arguments: [true, false])
    func blockedVersion(hasFallback: Bool) throws {
        var cards = Cards(systems: [
            SlotStatus(version: old, compatible: "pi", other: new),
            SlotStatus(version: new, compatible: "pi", other: old),
        ])
        _ = cards.report()
        try UpdateCommands(cards.view(of: 0)).rollback(id: 1, allowsDowntime: false).apply(to: &cards.replica)
        try UpdateCommands(cards.view(of: 0)).cancel().apply(to: &cards.replica)
        if !hasFallback { cards.systems[1] = SlotStatus(version: new, compatible: "pi") }
        let warning = try #require(cards.report().conditions.flatMap(\.warnings).first)
        #expect(warning.hasSuffix(hasFallback ? "run `bramble update rollback`." : "flash its cards again."))
    }
}
