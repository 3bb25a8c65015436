import Wire

/// Rate-limits the full state syncs that start when two nodes first make contact.
///
/// When a partition of a large cluster heals, a few syncs are enough and gossip does the rest. If every member synced
/// with every member of the other side, it would take O(n³) datagrams.
struct SyncRateLimiter: Sendable {
    /// When the last sync with each node started. Only looked up, never iterated.
    private var lastSyncAt: [NodeID: Instant] = [:]
    private var windowEnd = Instant.zero
    private var syncsInWindow = 0

    /// Whether a sync of `records` records with `node` is within both `minSyncInterval` and `syncRecordsPerInterval`.
    func allowsSync(
        with node: NodeID, records: Int, at now: Instant, _ configuration: SWIM.Configuration
    ) -> Bool {
        if let lastSync = lastSyncAt[node], lastSync.duration(to: now) < configuration.minSyncInterval { return false }
        return windowEnd <= now || syncsInWindow * records < configuration.syncRecordsPerInterval
    }

    /// Counts a sync with `node` against the limits.
    mutating func recordSync(with node: NodeID, at now: Instant, _ configuration: SWIM.Configuration) {
        if windowEnd <= now { (windowEnd, syncsInWindow) = (now.advanced(by: configuration.probeInterval), 0) }
        syncsInWindow += 1
        // Clearing the table costs at worst a redundant sync.
        if lastSyncAt.count >= configuration.maxMembers { lastSyncAt = [:] }
        lastSyncAt[node] = now
    }
}
