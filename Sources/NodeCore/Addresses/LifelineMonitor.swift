internal import Wire

/// What the node makes of its lifelines.
///
/// A lifeline that ends is no proof: connections break. So the holder is asked, and its kernel too: only when that
/// refuses a new connection, because nobody listens there any more, and the question stays unanswered for a moment, is
/// the process known to have ended.
struct LifelineMonitor: Sendable {
    private struct Suspect: Sendable {
        let node: NodeID
        let since: Instant
        /// When the process counts as ended; nil as long as its kernel has not refused a connection.
        var confirmAt: Instant?
    }

    /// The nodes that lifelines are held to, sorted.
    var peers: [LifelinePeer] = []
    private var suspects: [Suspect] = []

    /// How long a holder has for its answer: it crosses a LAN in less than one, and a real-time thread gives it.
    private static let gracePeriod = Duration.milliseconds(3)
    /// A refusal long after the end of the lifeline says nothing about it.
    private static let suspicionTimeout = Duration.milliseconds(200)

    /// When the next process counts as ended.
    var nextDeadline: Instant? { suspects.compactMap(\.confirmAt).min() }

    mutating func recordDisconnect(_ node: NodeID, at now: Instant) {
        suspects.removeAll { $0.node == node || $0.since.advanced(by: Self.suspicionTimeout) <= now }
        suspects.append(Suspect(node: node, since: now))
    }

    mutating func recordConnectionRefused(_ node: NodeID, at now: Instant) {
        guard let index = suspects.firstIndex(where: { $0.node == node }), suspects[index].confirmAt == nil,
            now <= suspects[index].since.advanced(by: Self.suspicionTimeout)
        else { return }
        suspects[index].confirmAt = max(now, suspects[index].since.advanced(by: Self.gracePeriod))
    }

    /// The node has advertised: it lives.
    mutating func markAlive(_ node: NodeID) { suspects.removeAll { $0.node == node } }

    /// The nodes whose processes have ended, once.
    mutating func takeExited(at now: Instant) -> [NodeID] {
        let ended = suspects.filter { $0.confirmAt.map { $0 <= now } ?? false }.map(\.node)
        suspects.removeAll { ended.contains($0.node) }
        return ended
    }
}
