import Wire

/// The exchanges of everything that were begun because two nodes met.
///
/// Two halves of a large cluster that find each other again need few of them: gossip does the rest. If each member of
/// the one half told each of the other everything, it would take as many datagrams as there are nodes, to the third power.
struct SyncRateLimiter: Sendable {
    /// When one was begun with whom; only looked up, never gone through.
    private var lastSyncAt: [NodeID: Instant] = [:]
    private var windowEnd = Instant.zero
    private var syncsInWindow = 0

    /// Whether one that carries so many records may begin with this node: not twice within the spacing, nor with more than
    /// some in a round of probes.
    func allowsSync(
        with node: NodeID, records: Int, at now: Instant, _ configuration: SWIM.Configuration
    ) -> Bool {
        if let before = lastSyncAt[node], before.duration(to: now) < configuration.minSyncInterval { return false }
        return windowEnd <= now || syncsInWindow * records < configuration.syncRecordsPerInterval
    }

    /// One begins.
    mutating func recordSync(with node: NodeID, at now: Instant, _ configuration: SWIM.Configuration) {
        if windowEnd <= now { (windowEnd, syncsInWindow) = (now.advanced(by: configuration.probeInterval), 0) }
        syncsInWindow += 1
        // Forgetting costs an exchange too many at worst.
        if lastSyncAt.count >= configuration.maxMembers { lastSyncAt = [:] }
        lastSyncAt[node] = now
    }
}
