internal import Wire

/// Lets the nodes restart one at a time, by mutual exclusion as in Ricart and Agrawala (1981).
///
/// A node announces that it is waiting. Once all live peers have acknowledged that, it has seen every peer that might
/// not have seen it, and the lowest node ID goes first. The next node goes shortly after that one serves again.
struct RestartQueue: Sendable {
    /// How long the others wait for a restarted node to serve again.
    private static let timeout = Duration.seconds(60)
    /// How long they wait after that, so that all nodes have it in their load sharing rules before the next one stops.
    private static let settlingTime = Duration.seconds(2)

    private(set) var state = SettingsStatus.Restart.notNeeded
    /// The sessions that are restarting, or that left while they waited to, with the end of the wait for them.
    private var restarting: [NodeID: (session: Session, deadline: Instant)] = [:]

    var nextDeadline: Instant? { state == .waiting ? restarting.values.map(\.deadline).min() : nil }

    mutating func setNeeded(_ isNeeded: Bool) { if state != .running { state = isNeeded ? .waiting : .notNeeded } }

    /// Records that a peer's session has ended. Its last status may have been lost.
    mutating func peerLeft(_ peer: SettingsPeer, at now: Instant) {
        guard peer.status?.restart ?? .notNeeded != .notNeeded else { return }
        restarting[peer.id] = (peer.member.session, now.advanced(by: Self.timeout))
    }

    /// Returns true once, when it is this node's turn.
    mutating func takeTurn(of node: NodeID, among peers: [SettingsPeer], at now: Instant) -> Bool {
        for peer in peers where peer.member.isServing {
            guard let restart = restarting[peer.id], restart.session != peer.member.session else { continue }
            restarting[peer.id]?.deadline = min(restart.deadline, now.advanced(by: Self.settlingTime))
        }
        restarting = restarting.filter { $0.value.deadline > now }
        guard state == .waiting, restarting.isEmpty else { return false }
        let isFirst = peers.allSatisfy { peer in
            guard let other = peer.status?.restart else { return !peer.member.isAlive }
            let isAware = !peer.member.isAlive || peer.outgoing.restart == .waiting && peer.isAcknowledged
            return isAware && (other == .notNeeded || other == .waiting && node < peer.id)
        }
        if isFirst { state = .running }
        return isFirst
    }
}
