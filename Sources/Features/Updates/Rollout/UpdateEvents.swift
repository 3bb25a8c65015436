internal import ControlAPI
internal import FeatureKit
internal import Logging
internal import Settings
internal import Updates
internal import Wire

/// Turns the changes of a rollout into events and log lines.
struct UpdateEvents: Sendable {
    private let recorder: any EventSink
    private let logger: Logger
    private var last: RolloutSummary?

    init(recorder: any EventSink, logger: Logger) { (self.recorder, self.logger) = (recorder, logger) }

    /// Records what has changed since the last call. Each node reports its own steps.
    mutating func record(_ summary: RolloutSummary, on node: NodeID) {
        defer { last = summary }
        guard let last, let plan = summary.plan else { return }
        let name =
            plan.isRollback ? "The rollback from version \(plan.version)" : "The update to version \(plan.version)"
        let isNew = plan.id != last.plan?.id
        func observe(_ text: String, _ change: String, level: ClusterEvent.Level = .info) {
            recorder.observe(.update, text, level: level, key: "update \(plan.id) \(change)")
            logger.log(level: level == .info ? .notice : .warning, "\(TerminalText.escape(text))")
        }
        if isNew, ![.finished, .failed, .cancelled].contains(summary.state) { observe("\(name) has begun.", "begun") }
        if let own = summary.nodes.first(where: { $0.id == node }), let text = Self.text(of: own),
            !isNew, own.step != last.nodes.first(where: { $0.id == node })?.step
        {
            recorder.record(.update, text, level: [.delayed, .reverting].contains(own.step) ? .warning : .info)
            logger.notice("\(TerminalText.escape(text))")
        }
        guard isNew || summary.state != last.state else { return }
        switch summary.state {
        case .finished: observe("\(name) is done.", "done")
        case .cancelled: observe("\(name) was cancelled.", "cancelled")
        case .failed: observe("\(name) has failed. \(summary.reason ?? "")", "failed", level: .warning)
        case .idle, .running, .waiting, .needsConsent: break
        }
    }

    private static func text(of node: RolloutSummary.Node) -> String? {
        let version = node.system?.version.text ?? ""
        return switch node.step {
        case .delayed: "\(node.name) still runs its old system, and will try again. \(node.detail ?? "")"
        case .installing: "\(node.name) installs the update."
        case .restarting: "\(node.name) restarts into its other system."
        case .soaking: "\(node.name) has passed its checks with version \(version)."
        case .reverting: "\(node.name) leaves version \(version), and goes back to the system that it had before."
        case .done: "\(node.name) keeps version \(version)."
        default: nil
        }
    }
}
