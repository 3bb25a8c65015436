internal import NIOCore

/// Write buffers that the connections of an event loop share, which avoids allocations and lets idle connections hold no
/// memory.
final class BufferPool {
    /// Further buffers are freed instead of reused.
    private static let (maxCapacity, maxTotalCapacity) = (128 << 10, 256 << 10)

    private var buffers: [ByteBuffer] = []
    private var totalCapacity = 0

    /// Returns an empty buffer, reusing a stored allocation if there is one.
    func take() -> ByteBuffer {
        guard var buffer = buffers.popLast() else { return ByteBuffer() }
        totalCapacity -= buffer.capacity
        buffer.clear()
        return buffer
    }

    /// Stores the allocation of `used` for the next writer.
    func recycle(_ used: consuming ByteBuffer) {
        let capacity = used.capacity
        guard capacity > 0, capacity <= Self.maxCapacity, totalCapacity + capacity <= Self.maxTotalCapacity else {
            return
        }
        totalCapacity += capacity
        buffers.append(used)
    }

    /// Stores the allocation of `used` for the next writer, and leaves `used` empty.
    func recycle(_ used: inout ByteBuffer) {
        recycle(used)
        used = ByteBuffer()
    }
}
