internal import Wire

/// Detects that the process of a floating address's holder has exited, from a *lifeline*: an idle TCP connection to it.
///
/// A closed lifeline alone is no proof, because connections break. The node therefore queries the holder and
/// reconnects. The process counts as exited only if the reconnect is refused and the query stays unanswered for a short
/// grace period.
struct LifelineMonitor: Sendable {
    private struct Suspect: Sendable {
        let node: NodeID
        let since: Instant
        /// When the process counts as exited; nil until a reconnect has been refused.
        var confirmAt: Instant?
    }

    /// The peers with a lifeline, sorted.
    var peers: [LifelinePeer] = []
    private var suspects: [Suspect] = []

    /// How long the holder has to respond. A response crosses a LAN in under 1 ms and comes from a real-time thread.
    private static let gracePeriod = Duration.milliseconds(2)
    /// How long after a lifeline closes a refused reconnect still counts as evidence.
    private static let suspicionTimeout = Duration.milliseconds(200)

    /// When the next suspect counts as exited.
    var nextDeadline: Instant? { suspects.compactMap(\.confirmAt).min() }

    /// Starts suspecting a node whose lifeline has closed.
    mutating func recordDisconnect(_ node: NodeID, at now: Instant) {
        suspects.removeAll { $0.node == node || $0.since.advanced(by: Self.suspicionTimeout) <= now }
        suspects.append(Suspect(node: node, since: now))
    }

    /// Schedules a suspect to count as exited, if its lifeline closed only just now.
    mutating func recordConnectionRefused(_ node: NodeID, at now: Instant) {
        guard let index = suspects.firstIndex(where: { $0.node == node }), suspects[index].confirmAt == nil,
            now <= suspects[index].since.advanced(by: Self.suspicionTimeout)
        else { return }
        suspects[index].confirmAt = max(now, suspects[index].since.advanced(by: Self.gracePeriod))
    }

    /// Clears the suspicion of a node whose advertisement has arrived.
    mutating func markAlive(_ node: NodeID) { suspects.removeAll { $0.node == node } }

    /// Removes and returns the nodes whose processes count as exited.
    mutating func takeExited(at now: Instant) -> [NodeID] {
        let exited = suspects.filter { $0.confirmAt.map { $0 <= now } ?? false }.map(\.node)
        suspects.removeAll { exited.contains($0.node) }
        return exited
    }
}
