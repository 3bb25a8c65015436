import ClusterState
import Glibc
import Testing
import Wire

@testable import Updates

/// `make simulate-update` sets `UPDATE_SEEDS` for another number of seeds, or `UPDATE_SEED` for one with its log.
struct UpdateSimulationTests {
    private static func setting(_ name: String) -> UInt64? { getenv(name).flatMap { UInt64(String(cString: $0)) } }

    @Test(
        "under random faults a good version ends everywhere, and a bad one on no node")
    func seeds() throws {
        let only = Self.setting("UPDATE_SEED")
        let seeds = only.map { $0..<($0 + 1) } ?? 0..<(Self.setting("UPDATE_SEEDS") ?? 200)
        var occurred = Set<String>()
        for seed in seeds {
            let scenario = try UpdateScenario(seed: seed)
            scenario.world.keepsLog = only != nil
            let violations = scenario.run()
            if only != nil { print(scenario.world.log.joined(separator: "\n")) }
            #expect(violations == [], "make simulate-update SEED=\(seed)")
            occurred.formUnion(scenario.occurred)
            if let defect = scenario.world.defect, scenario.world.checker.trialCount > 0 {
                occurred.insert("\(defect)")
            }
        }
        guard seeds.count >= 200 else { return }
        let expected =
            Defect.allCases.map { "\($0)" } + [
                "late node", "power cut before a trial", "power cut in a trial", "split", "cancel", "rollback", "retry",
                "consent", "lost node", "block from another home", "home that follows",
            ]
        #expect(expected.filter { !occurred.contains($0) } == [], "the seeds don't cover these")
    }

    /// Whether some seed finds this violation when an input of the rollout is wrong.
    private func finds(
        _ violation: String, _ sabotage: UpdateWorld.Sabotage, limit: Int = 200,
        among isSuitable: (UpdateWorld) -> Bool = { _ in true }
    ) throws -> Bool {
        try (UInt64(0)..<1000).contains { seed in
            let scenario = try UpdateScenario(seed: seed)
            scenario.world.sabotage = sabotage
            return isSuitable(scenario.world) && scenario.run(limit: limit).contains { $0.contains(violation) }
        }
    }

    @Test("the checker notices nodes that don't wait for each other")
    func noExclusion() throws {
        let sabotage = UpdateWorld.Sabotage(view: { view, world in
            for machine in world.machines where machine.id != view.node {
                view.records.purge("update-node \(machine.id)")
            }
        })
        #expect(try finds("two nodes are out", sabotage))
    }

    @Test("the checker notices a node that counts on a dead neighbour")
    func deadStandIn() throws {
        let ghost = RolloutMember(
            id: NodeID(high: .max, low: 0), name: "ghost", presence: .alive, isHealthy: true, isDraining: false)
        #expect(try finds("without consent", .init(view: { view, _ in view.members.append(ghost) })))
    }

    @Test("the checker notices judges that accept everything")
    func blindJudges() throws { #expect(try finds("confirms a bad version", .init(finding: { _ in .same }))) }

    @Test("the checker notices judges that blame a publish")
    func blamedPublish() throws {
        let sabotage = UpdateWorld.Sabotage(finding: { $0 == .inconclusive ? .different("differs") : $0 })
        #expect(try finds("a good version fails", sabotage, limit: 500) { $0.defect == nil && $0.machines.count > 3 })
    }

    @Test("the checker notices a first trial without a quorum")
    func noQuorum() throws {
        let sabotage = UpdateWorld.Sabotage(view: { view, _ in
            guard let plan = view.records[UpdatePlan.key], let bundle = plan.bundle else { return }
            var writer = ByteWriter()
            UpdatePlan(id: plan.id, installing: bundle, isRetry: plan.isRetry, voters: []).write(to: &writer)
            _ = view.records.set("update-plan current", to: writer.bytes, by: view.node)
        })
        #expect(try finds("reaches a second node", sabotage) { $0.defect != nil && $0.machines.count > 3 })
    }

    @Test("the checker notices homes that ignore each other")
    func noHomeReports() throws { #expect(try finds("two homes", .init(view: { view, _ in view.homes = nil }))) }

    @Test("the checker notices a rollout that stalls")
    func stall() throws {
        #expect(try finds("never ends", .init(view: { view, _ in view.isSynced = false }), limit: 4000))
    }
}
