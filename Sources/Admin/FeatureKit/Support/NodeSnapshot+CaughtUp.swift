package import NodeCore

extension NodeSnapshot {
    /// Whether the node no longer waits for the settings of its peers.
    package var hasCaughtUp: Bool { ![.awaitingPeers, .settingsBehind].contains(siteAccess) }
    /// Whether the node has caught up, and its state is intact.
    package var hasCurrentSettings: Bool { hasCaughtUp && !hasLostState }
}
