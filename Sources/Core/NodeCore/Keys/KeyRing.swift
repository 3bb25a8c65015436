internal import Membership
public import Wire

/// One node's copy of the cluster keys: the current keys with their generations, and the dropped ones.
///
/// Merging is order-independent and idempotent: the result has the keys of both rings, except those that either has
/// dropped. So nodes that rotated concurrently or during a partition converge on one ring and one newest key. Dropped
/// keys are listed explicitly, because two clusters that merge have counted their generations independently.
///
/// A *dropped* key is a revoked one. A key's *hint* is the short identifier that datagrams carry in cleartext.
public struct KeyRing: Hashable, Sendable {
    /// A key and its generation.
    public struct Entry: Hashable, Sendable {
        /// The key.
        public let key: ClusterKey
        /// 0 for a key from the configuration. Each rotation and each drop takes the next number.
        public let generation: UInt32

        /// Creates an entry.
        public init(_ key: ClusterKey, generation: UInt32) {
            self.key = key
            self.generation = generation
        }
    }

    /// The maximum number of keys in a ring. Commands create at most four; merging rings or clusters can produce more.
    public static let maxKeys = 8
    static let maxKeysFromCommands = 4
    /// How many dropped keys are remembered.
    static let maxDroppedKeys = 16
    /// The highest accepted generation, which leaves headroom against overflow.
    static let maxGeneration = UInt32.max / 2

    /// The keys, newest first; never empty. Keys from the configuration come last, in configured order.
    public private(set) var entries: [Entry]
    /// The generation of the last drop. A node with a lower value has not applied that drop yet.
    public private(set) var dropGeneration: UInt32
    /// The records of dropped keys, oldest first.
    public private(set) var dropped: [DroppedKey]

    /// Creates a ring of configured keys that have never been rotated.
    public init(_ sealingKeys: SealingKeys) {
        entries = sealingKeys.keys.prefix(Self.maxKeys).map { Entry($0, generation: 0) }
        dropGeneration = 0
        dropped = []
    }

    /// Creates a ring from keys in any order, omitting dropped ones; nil if `keys` is empty. The oldest keys beyond
    /// `maxKeys` are dropped.
    public init?(_ keys: [Entry], dropGeneration: UInt32, dropped: [DroppedKey] = []) {
        let sorted = Self.sorted(keys)
        guard let first = sorted.first else { return nil }
        var kept = sorted.filter { entry in !dropped.contains { $0.isRecord(of: entry.key) } }
        // Two partitions have each dropped the other's key, but a cluster needs at least one.
        if kept.isEmpty { kept = [first] }
        entries = Array(kept.prefix(Self.maxKeys))
        self.dropGeneration = dropGeneration
        let surplus = kept.dropFirst(Self.maxKeys).map { DroppedKey($0.key, generation: $0.generation) }
        self.dropped = DroppedKey.normalized(dropped + surplus, without: entries.map(\.key))
    }

    /// Sorts newest first. Ties from concurrent rotations are broken the same way on every node.
    private static func sorted(_ keys: [Entry]) -> [Entry] {
        let rotated = keys.filter { $0.generation > 0 }.sorted { one, other in
            if one.generation != other.generation { return one.generation > other.generation }
            if one.key.hint != other.key.hint { return one.key.hint > other.key.hint }
            return other.key.bytes.lexicographicallyPrecedes(one.key.bytes)
        }
        return rotated + keys.filter { $0.generation == 0 }
    }

    /// The newest key.
    public var newest: Entry { entries[0] }

    /// Whether there has been a rotation. Until then, the keys come from the configuration alone.
    public var isRotated: Bool { newest.generation > 0 }

    /// Whether the key is in the ring, or once was.
    public func containsOrHasDropped(_ key: ClusterKey) -> Bool {
        entries.contains { $0.key == key } || hasDropped(key)
    }

    /// Whether the key has been revoked.
    func hasDropped(_ key: ClusterKey) -> Bool { dropped.contains { $0.isRecord(of: key) } }

    /// Returns the union of both rings, without the keys that either has dropped.
    func merged(with other: KeyRing) -> KeyRing {
        var keys = entries
        for entry in other.entries {
            if let index = keys.firstIndex(where: { $0.key == entry.key }) {
                if keys[index].generation < entry.generation { keys[index] = entry }
            } else {
                keys.append(entry)
            }
        }
        return KeyRing(
            keys, dropGeneration: max(dropGeneration, other.dropGeneration), dropped: dropped + other.dropped) ?? self
    }

    /// Returns the ring with a new newest key; nil if the ring is full, or has or has dropped the key.
    func adding(_ key: ClusterKey, limit: Int = Self.maxKeys) -> KeyRing? {
        guard entries.count < limit, newest.generation < Self.maxGeneration, !containsOrHasDropped(key) else {
            return nil
        }
        return KeyRing(
            [Entry(key, generation: newest.generation + 1)] + entries, dropGeneration: dropGeneration, dropped: dropped)
    }

    /// Returns the ring for joining another cluster, whose newest key is `key`. The key gets a higher generation than
    /// in either cluster, so that both rings propagate to all nodes.
    func joining(_ key: ClusterKey, generation: UInt32) -> KeyRing {
        let next = min(max(newest.generation, generation), Self.maxGeneration - 1) + 1
        return KeyRing(
            [Entry(key, generation: next)] + entries.filter { $0.key != key }, dropGeneration: dropGeneration,
            dropped: dropped) ?? self
    }

    /// Returns the ring with only the newest key; nil if there is nothing to drop. That key gets a new generation, so
    /// that the drop propagates.
    func droppingOldKeys() -> KeyRing? {
        guard isRotated, entries.count > 1, newest.generation < Self.maxGeneration else { return nil }
        let generation = newest.generation + 1
        return KeyRing(
            [Entry(newest.key, generation: generation)], dropGeneration: generation,
            dropped: dropped + entries.dropFirst().reversed().map { DroppedKey($0.key, generation: generation) })
    }

    /// Whether merging this ring into `other` would add anything.
    func hasUpdates(for other: KeyRing) -> Bool {
        if dropGeneration > other.dropGeneration || dropped.contains(where: { !other.dropped.contains($0) }) {
            return true
        }
        return entries.contains { entry in
            entry.generation > 0
                && !other.entries.contains { $0.key == entry.key && $0.generation >= entry.generation }
        }
    }

    /// Whether a member that gossips `keys` needs to be sent this ring.
    func isAhead(of keys: MemberKeyState) -> Bool {
        isRotated
            && (newest.generation, newest.key.hint, dropGeneration) > (
                keys.generation, keys.newestHint, keys.lastDropGeneration
            )
    }

    /// The summary of this ring that is gossiped to members.
    func summary(sealsWithNewest: Bool) -> MemberKeyState {
        MemberKeyState(
            generation: newest.generation, newestHint: newest.key.hint, oldestHint: entries[entries.count - 1].key.hint,
            lastDropGeneration: dropGeneration, sealsWithNewest: sealsWithNewest)
    }

    /// The accepted and the revoked keys for the link. Keys in `retiring` are dropped, but still accepted for a short
    /// time.
    public func sealingKeys(retiring: [ClusterKey] = []) -> SealingKeys {
        SealingKeys(
            newest.key, older: entries.dropFirst().map(\.key) + retiring,
            droppedHints: dropped.map(\.hint).filter { hint in !retiring.contains { $0.hint == hint } })
    }
}
