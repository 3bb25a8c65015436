internal import Settings

/// Turns the polled statuses of one update into lines of a log, and decides how it has ended.
struct UpdateProgress: Sendable {
    /// Why there is nothing more to wait for.
    enum Outcome: Hashable, Sendable {
        /// All nodes that are on have the version.
        case done
        /// The update waits for the owner's answer.
        case asking
        /// The update has failed, was cancelled or is gone, as the text says.
        case failed(String)
    }

    private var last: UpdateStatus?
    private var hasLostDaemon = false
    /// Nil while the update is running.
    private(set) var outcome: Outcome?

    /// Creates a tracker that has seen no status.
    init() {}

    /// Takes the next status, and returns an escaped line for each change.
    mutating func observe(_ status: UpdateStatus) -> [String] {
        defer { (last, hasLostDaemon) = (status, false) }
        if let last, !status.state.isActive, isOther(status, than: last) {
            outcome = .failed("The update was interrupted. `sudo bramble update status` shows what the nodes run.")
            return []
        }
        switch status.state {
        case .downloading, .running, .unknown: outcome = nil
        case .asking: outcome = .asking
        case .idle, .done: outcome = .done
        case .failed, .cancelled: outcome = .failed(TerminalText.escape(UpdateText.headline(status)))
        }
        // Until the rollout begins, the entries are those of the previous one.
        guard status.state != .downloading, !UpdateText.hasFailedToStart(status), status.state.isActive || last != nil
        else { return [] }
        let known = last?.state == .downloading ? [] : last?.nodes ?? []
        var lines = status.nodes.compactMap { node -> String? in
            guard node.phase != .idle, node.phase != .waiting,
                node.phase != known.first(where: { $0.id == node.id })?.phase
            else { return nil }
            return "\(node.name): \(UpdateText.words(for: node.phase))"
        }
        if status.state == .running, let message = status.message, message != last?.message { lines.append(message) }
        return lines.map(TerminalText.escape)
    }

    /// Records that the daemon hasn't answered, and returns a line the first time.
    mutating func observeSilence() -> [String] {
        defer { hasLostDaemon = true }
        return hasLostDaemon ? [] : ["This node doesn't answer, which is normal while it restarts. Waiting for it."]
    }

    /// The escaped text of the progress line: what changes too often for the log.
    var activity: String {
        guard let last, !hasLostDaemon else { return "" }
        if last.state == .downloading { return "downloading" + UpdateText.amount(of: last.download) }
        let busy = last.nodes.filter { $0.percent != nil }.map { "\($0.name): \(UpdateText.activity(of: $0))" }
        return TerminalText.escape(busy.joined(separator: "; "))
    }

    /// Whether an ended `status` is that of another update. A lost or cancelled download uncovers the one before.
    private func isOther(_ status: UpdateStatus, than last: UpdateStatus) -> Bool {
        if status.state == .idle { return true }
        guard last.state == .downloading else { return status.version != last.version }
        return hasLostDaemon || status.state != .failed
    }
}
