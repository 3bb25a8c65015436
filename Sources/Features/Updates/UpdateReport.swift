internal import Alerting
internal import FeatureKit
internal import Settings
internal import Updates
internal import Wire

/// Presents a rollout: as status, metrics and conditions.
struct UpdateReport {
    /// The delay factor for a step that fails and is repeated, and for a question that the owner may be answering.
    private static let retryFactor = 20

    let summary: RolloutSummary
    let node: NodeID
    /// Whether the owner has taken note of the plan's failure.
    let isDismissed: Bool

    /// Whether any member has slots.
    var hasCards: Bool { summary.nodes.contains { $0.system != nil } }

    var status: UpdateStatus {
        let state: UpdateStatus.State =
            switch summary.state {
            case .idle: .idle
            case .running, .waiting: .running
            case .needsConsent: .asking
            case .finished: .done
            case .cancelled: .cancelled
            case .failed: isDismissed ? .cancelled : .failed
            }
        var status = UpdateStatus(state, version: target, message: summary.reason, nodes: summary.nodes.map(Self.entry))
        status.isRollback = summary.plan?.isRollback == true
        status.blocked = summary.blocked.map { UpdateStatus.Blocked(version: $0.version.text, reason: $0.reason) }
        return status
    }

    var conditions: [Condition] {
        let plans = summary.plan.map { [failure(of: $0), waiting(of: $0)].compactMap { $0 } } ?? []
        let mixed = plans.allSatisfy(\.isExpected) ? mixedVersionsWarning : nil
        let updating = summary.busyNodes.map {
            Condition(.updating, "\($0.id)", name: TerminalText.escape($0.name), message: "Don't unplug the Pis.")
                .withoutWarning
        }
        return plans + updating
            + (mixed.map { [Condition(.oldVersion, message: TerminalText.escape($0)).with(\.severity, .advice)] } ?? [])
    }

    private var mixedVersionsWarning: String? {
        let versions = summary.mixedVersions.sorted { $0.key > $1.key }
        guard let newest = versions.first?.key else { return nil }
        let list = versions.map { "\($0.key) on \(HumanFormat.list($0.value))" }.joined(separator: "; ")
        let canRollBack = summary.nodes.contains { $0.system?.version == newest && $0.system?.fallback != nil }
        let advice =
            if !summary.blocked.contains(where: { $0.version == newest }) {
                "To make them the same, install the newest one with `bramble update`."
            } else if canRollBack {
                "The newest one is blocked. Install a later one, or run `bramble update rollback`."
            } else {
                "The newest one is blocked. Install a later one, or flash its cards again."
            }
        return "The cards run different versions: \(list). \(advice)"
    }

    /// An update that started without the owner, as in a linked home, must not wait unnoticed.
    private func waiting(of plan: UpdatePlan) -> Condition? {
        let (needsConsent, reason) = (summary.state == .needsConsent, TerminalText.escape(summary.reason ?? ""))
        guard needsConsent || summary.state == .waiting && !plan.isRollback else { return nil }
        let title = "The \(plan.isRollback ? "rollback" : "update") waits" + (needsConsent ? " for you" : "")
        let details = reason + (needsConsent ? " \(Self.consentAdvice)" : "")
        // Each plan and each cause gets its own alert.
        var condition = Condition(
            plan.isRollback ? .updating : .updateAvailable, "\(summary.state.rawValue)-\(plan.id)",
            name: plan.version.text, message: plan.isRollback ? details : "Its update waits. \(details)")
        if plan.isRollback { condition.title = title }
        (condition.warnings, condition.isExpected) = (["\(title). \(details)"], !needsConsent)
        return condition.with(\.delayFactor, needsConsent ? Self.retryFactor : UpdateFeedReport.overdueFactor)
    }

    private func failure(of plan: UpdatePlan) -> Condition? {
        let condition = { Condition(.update, name: target ?? plan.version.text, message: TerminalText.escape($0)) }
        if summary.state == .failed, !isDismissed {
            let failure = condition("\(summary.reason ?? "") \(Self.failureAdvice)")
            return failure.with(
                \.warnings, ["The \(plan.isRollback ? "rollback" : "update") has failed. \(failure.details)"])
        }
        if let node = summary.nodes.first(where: { $0.step == .delayed }) {
            return condition("\(node.name) still runs its old system, and will try again. \(node.detail ?? "")")
                .with(\.delayFactor, Self.retryFactor).with(\.isExpected, true)
        }
        // This may be the repetition of a step that has failed.
        let isRunning = summary.nodes.contains { [.fetching, .draining, .installing].contains($0.step) }
        return isRunning ? condition("").with(\.isRetrying, true).with(\.isExpected, true) : nil
    }

    func writeMetrics(to page: inout MetricsPage) {
        let state = status.state
        page.addGauge("bramble_update_running", "Whether an update or a rollback is under way.", state.isActive ? 1 : 0)
        page.addGauge("bramble_update_failed", "Whether the last update has failed.", state == .failed ? 1 : 0)
        guard let system = summary.nodes.first(where: { $0.id == node })?.system else { return }
        page.addFamily("bramble_system_info", "gauge", "The version of the system on this node's card.")
        page.addSample("bramble_system_info", ["version": system.version.text], 1)
        page.addGauge("bramble_system_trial", "Whether that system is unconfirmed.", system.isTrial ? 1 : 0)
    }

    private static let consentAdvice = "To go on, run `bramble update continue`."
    private static let failureAdvice = "No other node will try it. `bramble update cancel` clears this message."

    /// The version that the plan leads to.
    private var target: String? {
        guard let plan = summary.plan else { return nil }
        guard plan.isRollback else { return plan.version.text }
        let systems = summary.nodes.compactMap(\.system)
        return systems.compactMap { $0.version == plan.version ? $0.other : $0.version }.filter { $0 < plan.version }
            .max()?.text
    }

    private static func entry(_ node: RolloutSummary.Node) -> UpdateStatus.Node {
        let phase: UpdateStatus.Phase =
            switch node.step {
            case .idle: .idle
            case .skipped: node.system == nil ? .unsupported : .idle
            case .off: .off
            case .fetching: .fetching
            case .delayed, .waiting: .waiting
            case .draining: .draining
            case .installing: .installing
            case .restarting: .restarting
            case .checking: .checking
            case .soaking: .trial
            case .reverting: .reverting
            case .done: .done
            case .failed: .failed
            }
        return UpdateStatus.Node(
            id: "\(node.id)", name: node.name, phase: phase, version: node.system?.version.text,
            other: node.system?.other?.text, percent: node.percent, detail: node.detail)
    }
}

extension RolloutSummary {
    /// The nodes that are in the middle of their turn.
    var busyNodes: [Node] {
        nodes.filter { [.draining, .installing, .restarting, .checking, .soaking, .reverting].contains($0.step) }
    }
}
