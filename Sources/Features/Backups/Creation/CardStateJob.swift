internal import Alerting
internal import Backups
internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Publishing
internal import Settings
internal import Wire

/// Keeps this node's `CardState` current, reports those of all cards, and handles `bramble dismiss app_state_lost`.
struct CardStateJob: Job, AppStateRecorder, CardAdvisor {
    /// A change of this makes the node look at its state folders at once.
    private struct Trigger: Equatable {
        let apps: Set<String>
        let programs: Set<String>
        let recorded: CardState?
        let lost: [NodeID]
        let isDraining: Bool
    }

    /// Why there may be state to watch. Without a reason, nothing is polled.
    private struct Reasons: Equatable {
        var hasApps: Bool
        var hasRecords = false
    }

    private let context: any FeatureContext
    private let recorder: CardStateRecorder
    private let reasons: LatestValue<Reasons>

    private static let pollInterval = Duration.seconds(2)
    /// The longest time between two calls of the root helper: while a program has no state yet, and once all have.
    private static let maxBackoff = (empty: Duration.seconds(60), used: Duration.seconds(3600))

    init(context: any FeatureContext, recorder: CardStateRecorder) {
        (self.context, self.recorder) = (context, recorder)
        reasons = LatestValue(
            Reasons(hasApps: context.node.view.configuration.programs.contains(where: \.hasCardState)))
    }

    var subscriptions: [SettingsSubscription] {
        [
            SettingsSubscription(to: \.programs) { apps in
                reasons.update { $0.hasApps = apps.contains(where: \.hasCardState) }
            }
        ]
    }

    func run() async {
        guard StorageHelper().path != nil else { return }
        await withDiscardingTaskGroup { group in
            group.addTask {
                await context.changes.observeRecords { records in
                    reasons.update { $0.hasRecords = !records.cardStates.isEmpty }
                }
            }
            await reasons.run(forEach: { $0.hasApps || $0.hasRecords ? true : nil }) { _ in await poll() }
        }
    }

    private func poll() async {
        var last: Trigger?
        var (changedAt, dueAt) = (ContinuousClock.now, ContinuousClock.now)
        while await sleepUnlessCancelled(Self.pollInterval) {
            let snapshot = context.node.view
            guard let node = snapshot.node, node.hasCurrentSettings else { continue }
            let (key, apps) = (
                CardState.key(node.session.node),
                Set(snapshot.configuration.programs.filter(\.hasCardState).map(\.name))
            )
            let programs = apps.intersection(node.site.hosts.compactMap { $0.site.flatMap(AppSite.app(of:)) })
            let trigger = Trigger(
                apps: apps, programs: programs, recorded: node.records[key],
                lost: CardStateReport(node: node).lost.map(\.node), isDraining: node.isDraining)
            if trigger != last { (last, changedAt, dueAt) = (trigger, .now, .now) }
            guard dueAt <= .now, !apps.isEmpty || trigger.recorded != nil else { continue }
            let used = try? await Set(recorder.scan().keys)
            let maxBackoff = programs.isSubset(of: used ?? []) ? Self.maxBackoff.used : Self.maxBackoff.empty
            dueAt = .now + (apps.isSubset(of: used ?? []) ? maxBackoff : min((.now - changedAt) / 20, maxBackoff))
        }
    }

    func changeFolder(of app: String, _ change: @escaping @Sendable () throws -> Void) async throws {
        try await recorder.changeFolder(of: app, change)
    }

    func cardWarning(for id: NodeID, at node: NodeSnapshot) -> String? { CardStateReport(node: node).warning(for: id) }

    func dismiss(_ code: Condition.Code) async -> ControlReply? {
        guard code == .appStateLost else { return nil }
        let lost = context.node.view.node.map { CardStateReport(node: $0).lost } ?? []
        guard !lost.isEmpty else { return .failure("Nothing was changed, because no app's state is missing.") }
        let isStored = await context.node.update { replica in
            for card in lost { replica.write(nil, to: CardState.key(card.node)) }
        } until: { records in
            lost.allSatisfy { records[CardState.key($0.node)] == nil }
        }
        guard isStored else { return .failure("Nothing was changed, because this node is busy. Try again.") }
        let names = HumanFormat.list(lost.map { TerminalText.escape($0.state.name) })
        return .success("The apps go on without the old state of \(names). Its backups now expire like any other.")
    }

    func addStatus(_ snapshot: NodeView, at now: Instant, to report: inout StatusReport) {
        guard let node = snapshot.node else { return }
        var warnings: [String: String] = [:]
        for member in node.knownMembers {
            warnings["\(member.id)"] = CardStateReport(node: node).warning(for: member.id)
        }
        report[.cardWarnings] = warnings.isEmpty ? nil : warnings
    }

    func conditions(_ snapshot: NodeView, at now: Instant) -> [Condition] {
        let hasNightlyBackup = snapshot.configuration.backup.place != nil
        return snapshot.node.map { CardStateReport(node: $0).conditions(hasNightlyBackup: hasNightlyBackup) } ?? []
    }
}
