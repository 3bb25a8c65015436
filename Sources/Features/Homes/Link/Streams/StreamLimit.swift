internal import Synchronization

/// Limits the number of open streams, for all homes and both directions together.
public final class StreamLimit: Sendable {
    private let available: Mutex<Int>

    /// Creates a limit. The default bounds the receive buffers to 48 MB, and is more than one home may open.
    public init(maxStreams: Int = 384) { available = Mutex(maxStreams) }

    /// Counts a new stream. Returns false at the limit.
    func acquire() -> Bool {
        available.withLock { available in
            guard available > 0 else { return false }
            available -= 1
            return true
        }
    }

    /// Stops counting a stream that has ended.
    func release() { available.withLock { $0 += 1 } }
}
