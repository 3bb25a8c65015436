/// The memory that one connection may use for request bodies, so that the whole node uses a bounded amount.
///
/// Receive window and buffered bytes together never exceed the budget: the protocol's initial window, plus what the connection has
/// borrowed from a pool that all connections share.
///
/// Every stream gets a small window. It gets a large one only while its body is being taken, and only if the budget covers that, too.
/// So the connection's window covers all streams' windows, and streams that are stalled can't starve the others.
struct HTTP2ReceiveBudget {
    /// Every connection starts with this window, and no setting can lower it (RFC 9113 §6.9.2).
    static let initialWindow = 65535
    static let smallWindow = 16 << 10
    static let largeWindow = 256 << 10
    /// Large windows stop when a connection has this much.
    private static let maxBudgetForLargeWindows = 4 << 20
    private static let borrowUnit = 64 << 10

    /// Where a stream's body is.
    struct Buffered {
        /// Here: nobody has taken it.
        var unconsumed = 0
        /// In the write buffer of an app's connection.
        var unsent = 0
    }

    private var borrowed: [MemoryReservation] = []

    private var size: Int { Self.initialWindow + borrowed.count * Self.borrowUnit }

    /// Whether it has nothing to return to the pool.
    var isMinimal: Bool { borrowed.isEmpty }

    /// Opens the windows of the streams and of the connection as far as the budget allows, and returns what it no longer needs.
    /// - Parameter total: the buffered bytes of all streams, also of those whose body has arrived whole.
    mutating func update(
        _ session: inout HTTP2Session, total: Int, pool: MemoryQuota, buffered: (HTTP2StreamID) -> Buffered
    ) {
        var expected = session.expectedBytes
        for index in session.streams.indices where session.streams[index].expectsBody {
            let stream = session.streams[index]
            let (held, before) = (buffered(stream.id), stream.expectedBytes)
            var window = Self.smallWindow - held.unconsumed
            if held.unconsumed == 0, stream.receivedBytes > 0 {
                let large = min(Self.largeWindow - held.unsent, stream.remainingBytes)
                let needed = total + expected - before + large
                // A quarter of the pool stays free for small windows.
                if needed <= Self.maxBudgetForLargeWindows, grow(to: needed, from: pool, leaving: pool.capacity / 4) {
                    window = max(window, large)
                }
            }
            session.openWindow(at: index, to: window)
            expected += session.streams[index].expectedBytes - before
        }
        _ = grow(to: total + expected, from: pool, leaving: 0)
        session.openWindow(to: min(size - total, max(expected, Self.initialWindow)))
        while !borrowed.isEmpty, size - Self.borrowUnit >= total + max(expected, session.window.in) {
            borrowed.removeLast()
        }
    }

    private mutating func grow(to wanted: Int, from pool: MemoryQuota, leaving reserve: Int) -> Bool {
        while size < wanted, let share = pool.reserve(Self.borrowUnit, leaving: reserve) { borrowed.append(share) }
        return size >= wanted
    }
}
