public import Wire

/// One node's replica of the shared records, and the state machine that keeps it equal to those of its peers.
///
/// Each write is broadcast once. Nodes also exchange a ``RecordSummary``, and where the digests differ, each sends the
/// other all its records (anti-entropy). The owner of this value moves the summaries and batches between the nodes,
/// and saves ``records`` and ``lineage`` to disk.
public struct RecordReplica: Sendable {
    /// This node's records.
    public private(set) var records: SharedRecords
    /// The cluster in which the records originated.
    public private(set) var lineage: Lineage
    /// The fingerprint of the cluster key. It becomes the lineage's origin when the first record is written.
    public var keyFingerprint: UInt64
    /// Stamps this node's changes of records and releases.
    public var clock: HybridClock

    let node: NodeID
    var tokenAllocator = TokenSlotAllocator()
    private var peers: [NodeID: RecordPeer] = [:]
    private var outbox: [(batch: RecordBatch, peer: NodeID)] = []
    /// The tombstones, and the digest of the records that they were collected from.
    private var tombstoneCache = (tombstones: Tombstones([]), digest: UInt64(0))

    /// How long a peer's lineage may stay incompatible before this node restores or merges the origin.
    private static let lineageGracePeriod = Duration.seconds(10)

    /// Creates the replica of a node, empty or from saved state.
    public init(
        node: NodeID, keyFingerprint: UInt64, records: SharedRecords = SharedRecords(), lineage: Lineage = .none
    ) {
        (self.node, self.keyFingerprint, self.records, self.lineage) = (node, keyFingerprint, records, lineage)
        clock = HybridClock(node)
    }

    // MARK: - Writing

    /// Writes a value on every node, or removes it if `value` is nil.
    /// - Returns: False if the value or its key is too long, or there are too many records. Nothing changes then.
    @discardableResult
    public mutating func write<Value>(_ value: Value?, to key: RecordKey<Value>) -> Bool {
        establishOrigin()
        let bytes = value.map { value in
            var writer = ByteWriter()
            value.write(to: &writer)
            return writer.bytes
        }
        // A removal comes directly after the value that its author has seen.
        let minCount = Value.isOrderedByTime && value != nil ? clock.count(after: 0) : 0
        guard Value.isMultipart else {
            if let record = records.set(key.name, to: bytes, by: node, minCount: minCount) { broadcast([record]) }
            return records[key.name] == bytes
        }
        broadcast(records.set(key.name, toMultipart: bytes, by: node, minCount: minCount))
        return records.multipartValue(key.name) == bytes
    }

    /// Removes the parts of a longer, concurrently written value that the current value has not overwritten.
    public mutating func removeOrphanedParts<Value>(of key: RecordKey<Value>) {
        guard records.hasOrphanedParts(of: key.name) else { return }
        establishOrigin()
        broadcast(records.set(key.name, toMultipart: records.multipartValue(key.name), by: node))
    }

    /// Writes an untyped record on every node, or a tombstone if `value` is nil.
    public mutating func set(_ name: String, to value: [UInt8]?) {
        if let record = records.set(name, to: value, by: node) { broadcast([record]) }
    }

    /// Adds a record with a fixed version on every node. Returns false if nothing changed, as when this node already
    /// has that version or a later one.
    public mutating func insert(_ record: SharedRecord) -> Bool {
        guard records.merge(record) else { return false }
        broadcast([record])
        return true
    }

    /// Removes records locally, without tombstones. Every node must purge the same ones, or they come back.
    public mutating func purge(_ names: [String]) { for name in names { records.purge(name) } }

    /// Marks the records as originating in the current cluster, unless they have an origin.
    public mutating func establishOrigin() { lineage.establishOrigin(from: keyFingerprint) }

    /// Replaces all records but the revocations, because this node's cluster has joined the one with this key fingerprint.
    public mutating func reset(joining fingerprint: UInt64, keeping kept: [SharedRecord]) {
        lineage.markAbsorbed(by: fingerprint)
        let names = Revocations.keys.map(\.name) + [RevocationLoss.key.name]
        let revocations = records.all.filter { names.contains($0.name) }
        records = SharedRecords()
        for record in kept + revocations { records.merge(record) }
    }

    private mutating func broadcast(_ changed: [SharedRecord]) {
        let batches = RecordBatch.split(changed, lineage: lineage)
        outbox += peerIDs.flatMap { peer in batches.map { ($0, peer) } }
        // A peer that is behind never reaches the same digest, so its backoff has grown to the maximum.
        guard changed.contains(where: RecordBatch.isUrgent) else { return }
        for (id, peer) in peers where peer.syncBackoff.last != nil { peers[id]?.cancelSync() }
    }

    // MARK: - Exchanging with peers

    /// The present peers, sorted.
    public var peerIDs: [NodeID] { peers.keys.sorted() }

    /// Replaces the present peers. A peer with a new session has to send its summary again.
    public mutating func setPeers(_ present: [(session: Session, isAlive: Bool)]) {
        let previous = peers
        peers = [:]
        for (session, isAlive) in present {
            let existing = previous[session.node].flatMap { $0.session == session ? $0 : nil }
            peers[session.node] = existing ?? RecordPeer(session: session, isAlive: isAlive)
            peers[session.node]?.isAlive = isAlive
        }
    }

    /// The summary to send to the peers whenever it changes.
    public var summary: RecordSummary {
        var summary = RecordSummary()
        (summary.lineage, summary.digest, summary.tombstoneHorizon) = (lineage, records.digest, tombstones.horizon)
        return summary
    }

    /// Stores a peer's latest summary.
    public mutating func receive(_ summary: RecordSummary, from peer: NodeID) {
        if peers[peer]?.summary == nil { peers[peer]?.cancelSync() }
        peers[peer]?.summary = summary
    }

    /// Merges a peer's records. Returns whether any of them was new.
    public mutating func receive(_ batch: RecordBatch) -> Bool {
        guard isCompatible(with: batch.lineage) else { return false }
        lineage.adopt(batch.lineage)
        let earlier = records
        let merged = batch.records.filter { records.merge($0) }
        if merged.contains(where: { $0.name.hasPrefix(UploadToken.kind) }) { recordRevocations(since: earlier) }
        if merged.contains(where: { $0.name.hasPrefix(DashboardPassword.kind) }) { recordLostPasswords(since: earlier) }
        return !merged.isEmpty
    }

    /// Returns the batches to send, and clears the queue.
    public mutating func takeOutgoing() -> [(batch: RecordBatch, peer: NodeID)] {
        defer { outbox = [] }
        return outbox
    }

    /// Whether records of this lineage belong to this node's cluster.
    public func isCompatible(with other: Lineage) -> Bool { lineage.relation(to: other) == .compatible }

    // MARK: - Acknowledgements

    /// Returns a present peer's latest summary; nil if there is none, or its records belong to another cluster.
    public func summary(of peer: NodeID) -> RecordSummary? {
        peers[peer]?.summary.flatMap { isCompatible(with: $0.lineage) ? $0 : nil }
    }

    /// Whether a live peer's records differ from this node's, or are not known yet.
    public var hasUnsyncedPeers: Bool {
        peers.values.contains { peer in
            peer.isAlive && peer.summary.map { isCompatible(with: $0.lineage) && $0.digest != records.digest } ?? true
        }
    }

    /// Whether a live peer's records have another origin, and will be merged after the grace period.
    public func hasDiverged(from peer: NodeID) -> Bool {
        peers[peer]?.isAlive == true && peers[peer]?.summary.map { lineage.relation(to: $0.lineage) } == .diverged
    }

    // MARK: - Anti-entropy

    /// When to call ``synchronize(with:at:)`` again; nil while all peers have the same records.
    public var nextDeadline: Instant? { peers.values.lazy.compactMap { $0.syncDueAt ?? $0.gracePeriodEnd }.min() }

    /// Reconciles this node's lineage with a peer's, restoring or merging it after a grace period. If the lineages are
    /// compatible and the digests differ, queues all records for the peer.
    /// - Returns: The peer's origin if its cluster has absorbed this one. The caller must then call
    ///   ``reset(joining:keeping:)``.
    public mutating func synchronize(with id: NodeID, at now: Instant) -> UInt64? {
        guard var peer = peers[id] else { return nil }
        defer { peers[id] = peer }
        guard let summary = peer.summary else {
            sendAllIfDue(to: &peer, at: now)
            return nil
        }
        peer.gracePeriodEnd = nil
        switch lineage.relation(to: summary.lineage) {
        case .localAbsorbed: return summary.lineage.origin
        case .peerAbsorbed, .diverged:
            peer.cancelSync()
            let since = peer.incompatibleSince ?? now
            peer.incompatibleSince = since
            // The peer may yet learn that its cluster was absorbed, or this node may receive the records that count.
            let end = since.advanced(by: Self.lineageGracePeriod)
            if now < end {
                peer.gracePeriodEnd = end
            } else if lineage.origin == 0 {
                lineage.restoreOrigin(summary.lineage.origin)
            } else if lineage.relation(to: summary.lineage) == .diverged {
                lineage.merge(with: summary.lineage)
            }
        case .compatible:
            lineage.adopt(summary.lineage)
            peer.incompatibleSince = nil
            if summary.digest == records.digest { peer.cancelSync() } else { sendAllIfDue(to: &peer, at: now) }
        }
        return nil
    }

    /// Restarts the anti-entropy timer for a peer that couldn't be sent records for a while.
    public mutating func resetBackoff(for peer: NodeID) { peers[peer]?.cancelSync() }

    /// Queues all records for a peer whose digest differs, with exponential backoff between transfers.
    /// A peer without a summary, which may be held back for long, gets only the urgent ones.
    private mutating func sendAllIfDue(to peer: inout RecordPeer, at now: Instant) {
        // Wait briefly at first, because the missing records may be in flight.
        let due = peer.syncDueAt ?? now.advanced(by: peer.syncBackoff.initial)
        peer.syncDueAt = due
        guard due <= now else { return }
        let id = peer.session.node
        let sent = peer.summary == nil ? records.all.filter(RecordBatch.isUrgent) : records.all
        outbox += RecordBatch.split(sent, lineage: lineage).map { ($0, id) }
        peer.syncDueAt = now.advanced(by: peer.syncBackoff.next())
    }

    // MARK: - Tombstones

    private var tombstones: Tombstones {
        tombstoneCache.digest == records.digest ? tombstoneCache.tombstones : records.tombstones
    }

    /// Keeps the number of tombstones bounded. Call it before sending records.
    ///
    /// Nothing is purged while a peer runs an older version, which would keep sending the tombstones back. A node that
    /// has missed purged tombstones drops the records it could resurrect; anti-entropy restores the valid ones.
    /// - Parameter retained: Returns the names of the records that such a node must not drop.
    public mutating func purgeTombstones(retained: (SharedRecords) -> Set<String> = { _ in [] }) {
        tombstoneCache = (tombstones, records.digest)
        let horizons = peers.values.compactMap(\.summary).filter { isCompatible(with: $0.lineage) }
            .map(\.tombstoneHorizon)
        if let horizon = horizons.compactMap({ $0 }).max(), horizon > tombstoneCache.tombstones.latestCount {
            let retained = retained(records)
            // No purged tombstone would win over a record above the horizon.
            let dropped = records.all.filter { $0.version.count <= horizon && Tombstones.isDroppedWhenStale($0) }
            purge(dropped.map(\.name).filter { !retained.contains($0) })
        } else if !horizons.contains(nil) {
            purge(tombstoneCache.tombstones.excess)
        }
        tombstoneCache = (tombstones, records.digest)
    }
}
