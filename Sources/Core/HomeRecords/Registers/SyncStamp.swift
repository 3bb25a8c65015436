package import ClusterState

/// Orders the writes of one register for homes of older versions, and the writes that those have made.
///
/// The higher counter wins, and then the higher home ID. A version vector tells whether two writes were concurrent.
public struct SyncStamp: Hashable, Sendable {
    /// Higher than that of every write that the author had.
    let counter: UInt64
    /// The home that wrote the value.
    public let home: HomeID
    /// For each home, the highest counter among the writes that this one includes.
    let seen: [HomeID: UInt64]

    /// The stamp of a value that only this home has. It is never sent, and loses against every write.
    public static let unshared = SyncStamp(counter: 0, home: HomeID(0), seen: [:])
    /// The maximum size of the version vector. The lowest counters, those of homes that left long ago, are dropped.
    static let maxSeenCount = 16
    /// The highest counter that decoders accept.
    private static let maxCounter: UInt64 = 1 << 62 - 1

    init(counter: UInt64, home: HomeID, seen: [HomeID: UInt64]) {
        (self.counter, self.home) = (counter, home)
        guard seen.count > Self.maxSeenCount else {
            self.seen = seen
            return
        }
        let highest = seen.sorted { ($0.value, $0.key) > ($1.value, $1.key) }.prefix(Self.maxSeenCount)
        self.seen = Dictionary(uniqueKeysWithValues: highest.map { ($0.key, $0.value) })
    }

    /// Whether a home has written the value for all homes.
    public var isShared: Bool { counter > 0 }

    /// Returns the stamp of a write that follows this one.
    package func advanced(by steps: UInt64 = 1, in home: HomeID) -> SyncStamp {
        let next = min((seen.values.max() ?? 0) + min(steps, Self.maxCounter), Self.maxCounter)
        return SyncStamp(counter: next, home: home, seen: seen.merging([home: next]) { $1 })
    }

    /// Returns this stamp, with the writes that another one includes.
    package func including(_ other: SyncStamp) -> SyncStamp {
        SyncStamp(counter: counter, home: home, seen: seen.merging(other.seen, uniquingKeysWith: max))
    }

    /// Whether this stamp includes all writes that another one does.
    func includesAll(of other: SyncStamp) -> Bool { including(other).seen == seen }

    /// Whether this stamp includes the write of another one's value.
    func includesWrite(of other: SyncStamp) -> Bool { seen[other.home, default: 0] >= other.counter }
}

/// A register's value with its stamp. A removal has no value, and is kept so that the value can't come back.
public struct SyncEntry: Hashable, Sendable {
    /// The value; nil for a removal.
    public let value: SyncValue?
    /// The stamp of the write.
    public let stamp: SyncStamp
    /// The place that the write got when it was made; nil if an older version has made or relayed it.
    package var order: CausalStamp?

    package init(value: SyncValue?, stamp: SyncStamp, order: CausalStamp? = nil) {
        (self.value, self.stamp, self.order) = (value, stamp, order)
    }

    /// Returns the entry that replaces this one after a merge; nil if this one stays.
    ///
    /// Of two concurrent entries, only the losing side merges. So that side always finds out that it has lost.
    package func merging(_ other: SyncEntry, of key: SyncKey) -> SyncEntry? {
        let (merged, losesByStamp) = (other.stamp.including(stamp), losesByStamp(against: other, of: key))
        guard let order, let theirs = other.order, order.time != theirs.time, !key.isSuperseded else {
            let isSameWrite =
                (stamp.counter, stamp.home, value.fingerprint) == (
                    other.stamp.counter, other.stamp.home, other.value.fingerprint
                )
            return losesByStamp
                ? SyncEntry(value: other.value, stamp: merged, order: other.order ?? (isSameWrite ? order : nil)) : nil
        }
        guard order.time < theirs.time else { return nil }
        if key.isAddWins, value != nil, other.value == nil, !theirs.includes(order) {
            return SyncEntry(value: value, stamp: merged.advanced(in: stamp.home), order: order.raised(above: theirs))
        }
        // Older versions must choose the same winner.
        return SyncEntry(
            value: other.value, stamp: losesByStamp ? merged : merged.advanced(in: other.stamp.home), order: theirs)
    }

    /// Whether this entry's author knew of the other entry.
    package func includes(_ other: SyncEntry) -> Bool {
        other.order.flatMap { other.value == nil ? order?.includesAll(of: $0) : order?.includes($0) }
            ?? stamp.includesWrite(of: other.stamp)
    }

    private func losesByStamp(against other: SyncEntry, of key: SyncKey) -> Bool {
        // A revocation only removes a token that it has seen, and not the next one in the same slot.
        let (added, removal) = value == nil ? (other, self) : (self, other)
        let isAddWins = key.isAddWins || key.isToken && !removal.stamp.includesWrite(of: added.stamp)
        func rank(_ entry: SyncEntry) -> (Int, UInt64, HomeID, UInt64) {
            (isAddWins && entry.value != nil ? 1 : 0, entry.stamp.counter, entry.stamp.home, entry.value.fingerprint)
        }
        let (isLater, isEarlier) = (other.stamp.includesAll(of: stamp), stamp.includesAll(of: other.stamp))
        return isLater == isEarlier ? rank(other) > rank(self) : isLater
    }
}
