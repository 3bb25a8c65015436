internal import Wire

/// Which records a node has on its disk.
public struct RecordStorage: Hashable, Sendable {
    /// The digest of the records that would survive a power cut.
    public var digest: UInt64
    /// Whether the attempt to store the node's current records has failed.
    public var isFailing: Bool

    /// Creates a value.
    public init(digest: UInt64 = 0, isFailing: Bool = false) { (self.digest, self.isFailing) = (digest, isFailing) }
}

/// What a node tells its peers about its records.
public struct RecordSummary: Hashable, Sendable {
    /// The cluster in which the records originated.
    public var lineage = Lineage.none
    /// The ``SharedRecords/digest``.
    public var digest: UInt64 = 0
    /// The version count below which tombstones may have been purged; nil for an older version, which never purges.
    public var tombstoneHorizon: UInt64? = 0
    /// What is on the node's disk; nil for an older version, which doesn't say.
    public var storage: RecordStorage?

    /// Creates the summary of a node without records.
    public init() {}
}

/// This node's view of a peer's records, and the anti-entropy timers for that peer.
struct RecordPeer: Sendable {
    let session: Session
    /// Whether the peer responds. A suspect peer is not waited for.
    var isAlive: Bool
    /// The peer's latest summary; nil until the first one arrives.
    var summary: RecordSummary?
    /// When to send the peer all records; nil unless the digests differ.
    var syncDueAt: Instant?
    var syncBackoff = Backoff(from: .milliseconds(60), to: .seconds(20))
    /// Since when the peer's lineage has been incompatible with this node's.
    var incompatibleSince: Instant?
    /// When to stop waiting for the peer to adopt a compatible lineage; nil if this node is not waiting.
    var gracePeriodEnd: Instant?

    /// Cancels the pending anti-entropy transfer and resets its backoff.
    mutating func cancelSync() {
        syncDueAt = nil
        syncBackoff.reset()
    }
}
