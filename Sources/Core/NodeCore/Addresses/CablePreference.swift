internal import Wire

/// Decides when a holder on Wi-Fi hands its addresses to a wired peer. Only nodes with the default priority take part.
struct CablePreference: Sendable {
    static let defaultPriority: UInt8 = 100
    /// Replaces the default on Wi-Fi. It also loses against a wired holder that has the isolation penalty.
    static let wifiPriority: UInt8 = 98
    /// How long a successor must be available without a break, so that a flapping cable moves nothing.
    static let holdTime = Duration.seconds(30)

    /// Since when each wired peer could have taken over from this node.
    private var availableSince: [NodeID: Instant] = [:]

    /// Records the current candidates, and returns those that are due to take over.
    ///
    /// - Parameter candidates: Empty unless this node holds an address on Wi-Fi.
    /// - Parameter spreadsAddresses: Whether holders balance several addresses. An older version would move them back.
    mutating func update(_ candidates: [MembershipView.Peer], spreadsAddresses: Bool, at now: Instant) -> [NodeID] {
        let isDisabled = candidates.contains {
            $0.priority > Self.defaultPriority || (spreadsAddresses && $0.isOnWiFi == nil)
        }
        let previous = availableSince
        availableSince = [:]
        guard !isDisabled else { return [] }
        var due: [NodeID] = []
        for peer in candidates where peer.isOnWiFi == false && peer.priority == Self.defaultPriority {
            let since = previous[peer.node] ?? now
            availableSince[peer.node] = since
            if since.advanced(by: Self.holdTime) <= now { due.append(peer.node) }
        }
        return due
    }
}
