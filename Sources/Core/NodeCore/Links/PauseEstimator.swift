internal import Wire

/// Learns from false verdicts how long links pause, which happens too rarely for the pings to show it.
///
/// A *pause* is a short silence of a peer's whole machine. A stalled daemon is none, because its kernel answers probes.
struct PauseEstimator: Sendable {
    private struct Pauses: Sendable {
        let session: Session
        var longest = Duration.zero
        let firstAt: Instant
        var expiresAt: Instant
        var isConfirmed = false
    }

    private var silences: [NodeID: (session: Session, since: Instant, isWiFi: Bool)] = [:]
    private var pauses: [NodeID: Pauses] = [:]

    /// The longest pause, and how long it counts. A longer silence is an outage, and may have been the link's repair.
    private static let cable = (maxPause: Duration.milliseconds(200), retention: Duration.seconds(600))
    private static let wifi = (maxPause: Duration.milliseconds(400), retention: Duration.seconds(3600))
    /// On a cable, a pause counts only if another follows after this time.
    private static let recurrence = Duration.seconds(1)...Duration.seconds(60)

    /// Records the verdict that a peer is silent. Its message was due at `since`.
    mutating func recordSilence(of peer: Session, since: Instant, isWiFi: Bool) {
        if silences[peer.node] == nil { silences[peer.node] = (peer, since, isWiFi) }
    }

    /// Records any message from a peer, which ends its silence.
    mutating func recordMessage(from peer: Session, at now: Instant) {
        guard !silences.isEmpty, let silence = silences.removeValue(forKey: peer.node) else { return }
        let (pause, limits) = (silence.since.duration(to: now), silence.isWiFi ? Self.wifi : Self.cable)
        let previous = pauses.removeValue(forKey: peer.node).flatMap {
            $0.session == peer && now < $0.expiresAt ? $0 : nil
        }
        guard silence.session == peer, pause <= limits.maxPause else { return }
        var entry = previous ?? Pauses(session: peer, firstAt: now, expiresAt: now)
        entry.longest = max(entry.longest, pause)
        entry.isConfirmed = silence.isWiFi || entry.firstAt.duration(to: now) >= Self.recurrence.lowerBound
        entry.expiresAt = now.advanced(by: entry.isConfirmed ? limits.retention : Self.recurrence.upperBound)
        pauses[peer.node] = entry
    }

    /// An upper estimate of the link's next pause; zero if none is expected.
    func delay(to node: NodeID, at now: Instant) -> Duration {
        guard let entry = pauses[node], entry.isConfirmed, now < entry.expiresAt else { return .zero }
        return entry.longest * 2
    }
}
