import Testing
import Wire

@testable import Simulator

@Suite("Campaigns of random trouble")
struct CampaignTests {
    @Test("every promise is kept in the first seeds", arguments: Seeds.chosen)
    func promises(seed: UInt64) {
        let run = Campaign().run(seed: seed)
        #expect(run.failure == nil, "\(run.failure ?? "")")
        #expect(!run.noFaultOccurred)
    }

    @Test(
        "every promise is kept in seeds that once failed",
        arguments: [918_274_664, 203_708, 207_652, 846_016_675, 846_019_257] as [UInt64])
    func regressions(seed: UInt64) {
        // These seeds were found before there were changes of settings, hosted sites and tokens.
        let later = FaultKind.settingsKinds + OwnerPlan.kinds
        let run = Campaign(kinds: FaultKind.allCases.filter { !later.contains($0) }).run(seed: seed)
        #expect(run.failure == nil, "\(run.failure ?? "")")
    }

    @Test("the latest work wins in seeds that once failed", arguments: [6_413_506, 6_414_588, 6_415_007] as [UInt64])
    func orderRegressions(seed: UInt64) {
        let run = Campaign().run(seed: seed)
        #expect(run.failure == nil, "\(run.failure ?? "")")
    }

    @Test("each kind of trouble really happens, alone too", arguments: FaultKind.allCases)
    func happens(_ kind: FaultKind) {
        let campaign = Campaign(nodes: 3...3, kinds: [kind])
        let runs = (1...3).map { campaign.run(seed: $0) }
        #expect(runs.map { $0.counters[keyPath: kind.counterKeyPath] }.reduce(0, +) > 0)
        #expect(runs.contains { !$0.noFaultOccurred })
        for run in runs { #expect(run.failure == nil, "\(run.failure ?? "")") }
    }

    @Test(
        "what is counted for a kind of trouble is no other's",
        arguments: FaultKind.allCases)
    func counters(_ kind: FaultKind) {
        let run = Campaign(nodes: 3...3, kinds: FaultKind.allCases.filter { $0 != kind }).run(seed: 1)
        #expect(run.counters[keyPath: kind.counterKeyPath] == 0)
        #expect(!run.noFaultOccurred)
    }

    @Test("a run in which nothing happened is told from one that went well, and fails the campaign")
    func idle() {
        let run = Campaign(length: .milliseconds(1)).run(seed: 1)
        #expect(run.noFaultOccurred && run.failure == nil)
        var tally = CampaignTally()
        tally.add(run)
        #expect(tally.failed.map(\.seed) == [1])
    }

    @Test("a plan follows from its seed, and trouble overlaps")
    func plans() {
        let plans = (1...20).map {
            FaultPlan.random(seed: $0, hosts: 4, length: .seconds(10), kinds: FaultKind.allCases)
        }
        #expect(
            plans[4] == FaultPlan.random(seed: 5, hosts: 4, length: .seconds(10), kinds: FaultKind.allCases))
        #expect(Set(plans).count == 20)
        for plan in plans { #expect(zip(plan.steps, plan.steps.dropFirst()).allSatisfy { $0.at <= $1.at }) }
        let kinds = Set(plans.flatMap(\.steps).map { String("\($0.fault)".prefix { $0 != "(" }) })
        #expect(kinds.count == 25, "\(kinds.sorted())")
    }

    @Test(
        "nodes that break a rule are found out",
        arguments: [
            (.neverClaims, "OneActivePerPartition"), (.neverRenews, "OneActivePerPartition"),
            (.neverReleasesAddress, "NoAddressLeftBehind"), (.frozenLights, "LightsTellTheTruth"),
            (.wrongKey, "Settles"),
            (.stopsReceivingAfterJunk, "Settles"), (.fakesFetches, "NoHalfRelease"), (.losesSiteWrites, "NoOldRelease"),
            (.neverAppliesSettings, "PrivatePagesFailClosed"), (.losesSettingsWrites, "NoAcknowledgedChangeIsLost"),
            (.reappliesSettingsFile, "NoOldValueComesBack"),
        ] as [(Flaw, String)])
    func flaws(_ flaw: Flaw, checker: String) {
        // Among all kinds of faults, junk that no restart follows is rare.
        var campaign = Campaign(kinds: flaw == .stopsReceivingAfterJunk ? [.forgery] : FaultKind.allCases)
        campaign.flaw = flaw
        #expect((1...30).contains { campaign.run(seed: $0).failure?.contains("\(checker): ") == true })
    }

    @Test("how to run a seed again names what was not as usual")
    func replay() {
        #expect(Campaign().replayCommand(7) == "make simulate SEED=7")
        let campaign = Campaign(nodes: 20...50, length: .seconds(60), kinds: [.hang, .loss])
        #expect(campaign.replayCommand(7) == "make simulate SEED=7 NODES=20-50 LENGTH=60 FAULTS=hang,loss")
    }
}
