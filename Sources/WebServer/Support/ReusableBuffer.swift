internal import NIOCore

/// The memory for what is being written. The connections of one event loop use it in turn: it need not be asked for again and again, and an
/// idle connection holds none.
final class ReusableBuffer {
    /// A larger one goes back to the system at once.
    private static let maxCapacity = 128 << 10

    private var buffer = ByteBuffer()

    /// An empty buffer, with room in it if one was there.
    func take() -> ByteBuffer {
        var taken = ByteBuffer()
        swap(&taken, &buffer)
        taken.clear()
        return taken
    }

    /// Leaves it for the next one that writes.
    func recycle(_ used: inout ByteBuffer) {
        if used.capacity > buffer.capacity, used.capacity <= Self.maxCapacity { buffer = used }
        used = ByteBuffer()
    }
}
