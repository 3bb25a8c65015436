/// Sizes one connection's receive window, so that request bodies use a bounded amount of memory on the whole node.
///
/// Window and buffered bytes together never exceed the budget: the protocol's initial window, plus what the connection has borrowed
/// from a pool that all connections share. When the pool is empty, uploads go on with the initial window.
struct HTTP2ReceiveBudget {
    /// Every connection starts with this window, and no setting can lower it (RFC 9113 §6.9.2).
    static let initialWindow = 65535
    static let maxPerConnection = 1 << 20
    private static let unit = 64 << 10

    private var borrowed: [MemoryShare] = []

    private var size: Int { Self.initialWindow + borrowed.count * Self.unit }

    /// The window that the client may have now. A window can't shrink, so this may be less than `current`.
    /// - Parameters:
    ///   - current: the window that it has.
    ///   - buffered: the bytes that have arrived, and that no app or upload has taken.
    ///   - expected: the bytes that open requests are still going to send.
    ///   - pool: where the memory comes from.
    mutating func window(current: Int, buffered: Int, expected: Int, pool: MemoryAllowance) -> Int {
        let wanted = min(buffered + expected, Self.maxPerConnection)
        while size < wanted, let share = pool.take(Self.unit) { borrowed.append(share) }
        while !borrowed.isEmpty, size - Self.unit >= max(wanted, buffered + current) { borrowed.removeLast() }
        return min(size - buffered, max(expected, Self.initialWindow))
    }

    /// Whether it has nothing to return to the pool.
    var isMinimal: Bool { borrowed.isEmpty }
}
