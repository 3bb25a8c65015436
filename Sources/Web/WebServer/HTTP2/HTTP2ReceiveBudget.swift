/// Sizes one connection's receive windows, so that the node's memory for request bodies stays bounded.
///
/// The receive window plus the buffered bytes never exceed the budget: the protocol's initial window, plus what the
/// connection has borrowed from a pool that all connections share.
///
/// Every stream gets a small window. It gets a large one only while its body is being consumed and the budget allows
/// it. The connection's window thus covers all stream windows, and stalled streams can't starve the others.
struct HTTP2ReceiveBudget {
    /// Every connection starts with this window, and no setting can lower it (RFC 9113 §6.9.2).
    static let initialWindow = 65535
    static let smallWindow = 16 << 10
    static let largeWindow = 256 << 10
    /// The budget above which a connection gets no more large windows.
    private static let maxBudgetForLargeWindows = 4 << 20
    private static let borrowUnit = 64 << 10

    /// The buffered bytes of one stream's request body.
    struct Buffered {
        /// Bytes not yet passed to the body's consumer.
        var unconsumed = 0
        /// Bytes in the upstream connection's write buffer.
        var unsent = 0
    }

    private var borrowed: [MemoryReservation] = []

    /// The budget in bytes.
    private var size: Int { Self.initialWindow + borrowed.count * Self.borrowUnit }

    /// Whether the budget holds memory from the shared pool.
    var hasBorrowedMemory: Bool { !borrowed.isEmpty }

    /// Opens the stream and connection windows as far as the budget allows, and returns unneeded memory to the pool.
    ///
    /// `totalBuffered` is the buffered bytes of all streams, including those whose body is complete.
    mutating func update(
        _ session: inout HTTP2Session, totalBuffered: Int, pool: MemoryQuota, buffered: (HTTP2StreamID) -> Buffered
    ) {
        var receivable = session.receivableBytes
        for index in session.streams.indices where session.streams[index].expectsBody {
            let stream = session.streams[index]
            let (pending, previous) = (buffered(stream.id), stream.receivableBytes)
            var window = Self.smallWindow - pending.unconsumed
            if pending.unconsumed == 0, stream.receivedBytes > 0 {
                let large = min(Self.largeWindow - pending.unsent, stream.remainingBytes)
                let needed = totalBuffered + receivable - previous + large
                // A quarter of the pool stays free for small windows.
                if needed <= Self.maxBudgetForLargeWindows, grow(to: needed, from: pool, leaving: pool.capacity / 4) {
                    window = max(window, large)
                }
            }
            session.openWindow(at: index, to: window)
            receivable += session.streams[index].receivableBytes - previous
        }
        _ = grow(to: totalBuffered + receivable, from: pool, leaving: 0)
        session.openWindow(to: min(size - totalBuffered, max(receivable, Self.initialWindow)))
        while !borrowed.isEmpty,
            size - Self.borrowUnit >= totalBuffered + max(receivable, session.connectionWindow.receive)
        {
            borrowed.removeLast()
        }
    }

    /// Borrows memory until the budget reaches `targetSize`, leaving `reserve` bytes in the pool. Returns whether it
    /// did.
    private mutating func grow(to targetSize: Int, from pool: MemoryQuota, leaving reserve: Int) -> Bool {
        while size < targetSize, let reservation = pool.reserve(Self.borrowUnit, leaving: reserve) {
            borrowed.append(reservation)
        }
        return size >= targetSize
    }
}
