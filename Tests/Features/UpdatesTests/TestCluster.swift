import ClusterState
import Testing
import Wire

@testable import Updates

func version(_ text: String) throws -> SystemVersion { try #require(SystemVersion(text)) }

func bundle(_ text: String, for compatible: String = "pi") throws -> UpdateBundle {
    let digest = String(repeating: "ab", count: 32)
    return try #require(UpdateBundle(version: try version(text), compatible: compatible, digest: digest, size: 5))
}

/// Cards with version 1 that share one replica of the records. Tasks end at once, and probes return `finding`.
final class TestCluster {
    final class Card {
        var member: RolloutMember
        var system: SlotStatus?
        var rollout = Rollout()
        var actions = RolloutActions()
        var trialEndsAt: Instant?
        var finding = Finding.same
        /// Returns the error of a task; nil if it succeeds.
        var error: (RolloutTask) -> String? = { _ in nil }

        init(_ number: Int, system: SlotStatus) {
            let id = NodeID(high: 0, low: UInt64(number))
            member = RolloutMember(id: id, name: "pi\(number)", presence: .alive, isHealthy: true, isDraining: false)
            self.system = system
        }

        /// Restarts the machine. A trial that isn't confirmed fails.
        func reboot() {
            if let old = system, old.isTrial, let other = old.other {
                system = SlotStatus(version: other, compatible: old.compatible, other: old.version, failed: old.version)
            }
            (rollout, actions, trialEndsAt) = (Rollout(), RolloutActions(), nil)
        }
    }

    let cards: [Card]
    var replica = RecordReplica(node: NodeID(high: 0, low: 0), keyFingerprint: 1)
    var otherHomes: [HomeReports.Other] = []
    var mayInstallUnattended = false
    private(set) var homeReport: HomeReport?
    private(set) var now = Instant.zero
    private var planCount: UInt64 = 0

    init(_ count: Int) throws {
        cards = try (0..<count).map { Card($0, system: SlotStatus(version: try version("1"), compatible: "pi")) }
        run(for: 2)
    }

    var summary: RolloutSummary { RolloutSummary(view(of: cards[0])) }
    var commands: UpdateCommands { UpdateCommands(view(of: cards[0])) }
    var steps: [RolloutSummary.Step] { summary.nodes.map(\.step) }
    var versions: [String?] { cards.map { $0.system?.version.text } }

    func view(of card: Card) -> RolloutView {
        var view = RolloutView(
            node: card.member.id, members: cards.map(\.member), records: replica.records, isSynced: true,
            worker: cards.first { $0.member.presence == .alive }?.member.id, system: card.system)
        (view.isDrainFinished, view.trialEndsAt) = (card.member.isDraining, card.trialEndsAt)
        view.homes = otherHomes.isEmpty ? nil : HomeReports(id: 5, own: homeReport, others: otherHomes)
        view.mayInstallUnattended = mayInstallUnattended
        return view
    }

    func apply(_ changes: RecordChanges) { changes.apply(to: &replica) }

    func update(to text: String = "2", allowsDowntime: Bool = false, retries: Bool = false) throws {
        planCount += 1
        apply(
            try commands.update(to: try bundle(text), id: planCount, allowsDowntime: allowsDowntime, retries: retries))
    }

    func rollback() throws {
        planCount += 1
        apply(try commands.rollback(id: planCount, allowsDowntime: false))
    }

    /// Runs until a card has reached a step, and returns that card.
    @discardableResult
    func run(until step: RolloutSummary.Step) throws -> Card {
        let end = now.advanced(by: .seconds(2000))
        while now < end, !steps.contains(step) { run(for: 1) }
        return cards[try #require(steps.firstIndex(of: step))]
    }

    /// Runs for so many seconds, in steps of `stride` seconds.
    func run(for seconds: Int, stride: Int = 1) {
        for _ in 0..<seconds / stride {
            now = now.advanced(by: .seconds(stride))
            for card in cards where card.member.presence != .gone { step(card) }
        }
    }

    /// Runs for an hour, which is longer than all timeouts.
    func settle() { run(for: 3600, stride: 10) }

    private func step(_ card: Card) {
        if let task = card.actions.task { perform(task, on: card) }
        for probe in card.actions.probes { card.rollout.report(card.finding, for: probe, at: now) }
        card.actions = card.rollout.step(view(of: card), at: now)
        card.member.isDraining = card.actions.isDrained
        homeReport = card.actions.homeReport ?? homeReport
        apply(card.actions.changes)
    }

    private func perform(_ task: RolloutTask, on card: Card) {
        let error = card.error(task)
        card.rollout.taskEnded(task, error: error, at: now)
        guard error == nil, let old = card.system else { return }
        switch task {
        case .fetch: break
        case .install(let bundle):
            card.system = SlotStatus(version: old.version, compatible: old.compatible, other: bundle.version)
        case .restart:
            card.reboot()
            card.system = old.other.map { SlotStatus(version: $0, compatible: "pi", isTrial: true, other: old.version) }
            card.trialEndsAt = now.advanced(by: .seconds(1200))
        case .confirm: card.system = SlotStatus(version: old.version, compatible: old.compatible, other: old.other)
        case .revert: card.reboot()
        }
    }
}
