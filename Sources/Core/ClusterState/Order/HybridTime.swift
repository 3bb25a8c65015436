public import Wire

/// A change's place in the total order of changes: a hybrid logical time, then its author.
///
/// The 64 bits are the milliseconds since 1970 (44), a hash of the author's node ID (16), and steps (4). Steps place a
/// removal or an undo directly after the change that it refers to.
///
/// One pair of nodes in 65,536 has the same hash. The later of their concurrent changes then counts as having seen the
/// earlier one.
public struct HybridTime: Hashable, Comparable, Sendable {
    /// The encoding, which has the same order.
    public let rawValue: UInt64

    /// The max value of ``milliseconds``.
    static let maxMilliseconds: UInt64 = 1 << 44 - 1

    /// Decodes a time.
    public init(rawValue: UInt64) { self.rawValue = rawValue }

    /// Creates a time. Author 0 stands for all nodes of versions without hybrid times.
    public init(milliseconds: UInt64, author: UInt16 = 0) {
        rawValue = min(milliseconds, Self.maxMilliseconds) << 20 | UInt64(author) << 4
    }

    /// The author's wall clock, or more if that was behind a change that the author knew.
    public var milliseconds: UInt64 { rawValue >> 20 }

    var author: UInt16 { UInt16(truncatingIfNeeded: rawValue >> 4) }

    /// Whether `right` wins over `left`.
    public static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
}

/// Stamps a node's changes. The logical part comes from the stamps of the value that changes, so it needs no storage.
public struct HybridClock: Hashable, Sendable {
    /// The wall clock in milliseconds since 1970, even if it isn't synchronized. A Pi then continues from the last time
    /// that it knew, which is a lower bound.
    public var milliseconds: UInt64 = 0
    private var author: UInt16 = 0

    /// Creates the clock of a node. Its name tells apart two machines that run copies of one card.
    public init(_ node: NodeID, name: String = "") {
        author = max(1, UInt16(truncatingIfNeeded: Checksum64.of("\(node)\(name)".utf8)))
    }

    /// Creates the clock that estimates the stamp of an older version's change.
    /// - Parameter seconds: The change's time since 1970; 0 if it is unknown.
    public init(legacyNumber number: UInt64, seconds: UInt64) {
        milliseconds = max(number, min(seconds, 1 << 40) * 1000)
    }

    /// This clock without its wall time, for a change that no person made. That only wins over what its author knew.
    public var logical: Self {
        var clock = self
        clock.milliseconds = 0
        return clock
    }

    /// Returns the stamp of a change whose author knows of these.
    public func stamp(after known: [CausalStamp]) -> CausalStamp {
        let latest = known.compactMap(\.seen.first?.milliseconds).max() ?? 0
        return CausalStamp(HybridTime(milliseconds: count(after: latest), author: author), including: known)
    }

    /// Returns the stamp of a removal. Its place is directly after the latest change that it removes, so every other
    /// change wins over it.
    public func stamp(removing known: [CausalStamp]) -> CausalStamp {
        let own = stamp(after: known)
        return known.max { $0.time < $1.time }?.advanced(by: .removal).including(own) ?? own
    }

    /// Half of the range is reserved for the logical part, so that no wall clock can exhaust it.
    func count(after known: UInt64) -> UInt64 { max(known + 1, min(milliseconds, HybridTime.maxMilliseconds / 2)) }
}
