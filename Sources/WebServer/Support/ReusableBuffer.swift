internal import NIOCore

/// One write buffer that the connections of an event loop share, which avoids allocations and lets idle connections
/// hold no memory.
final class ReusableBuffer {
    /// Larger buffers are freed instead of reused.
    private static let maxCapacity = 128 << 10

    private var buffer = ByteBuffer()

    /// Returns an empty buffer, reusing the stored allocation if there is one.
    func take() -> ByteBuffer {
        var taken = ByteBuffer()
        swap(&taken, &buffer)
        taken.clear()
        return taken
    }

    /// Stores the allocation of `used` for the next writer, and leaves `used` empty.
    func recycle(_ used: inout ByteBuffer) {
        if used.capacity > buffer.capacity, used.capacity <= Self.maxCapacity { buffer = used }
        used = ByteBuffer()
    }
}
