internal import CLinux
internal import Glibc
public import Wire

/// An eventfd(2) that lets any thread wake a thread waiting in a `Poller`.
///
/// Signals are coalesced until the waiting thread calls `clear()`.
public final class EventFD: Sendable {
    private let event: Descriptor

    /// Creates an unsignalled eventfd.
    public init() throws(SystemError) {
        let flags = Int32(EFD_CLOEXEC | EFD_NONBLOCK)
        event = try Descriptor(eventfd(0, flags), "make an eventfd")
    }

    /// The file descriptor to poll for reading.
    public var descriptor: Int32 { event.rawValue }

    /// Makes the descriptor ready. Safe on any thread; never blocks.
    public func signal() {
        var one: UInt64 = 1
        _ = write(event.rawValue, &one, 8)
    }

    /// Resets the eventfd and returns whether it had been signalled.
    @discardableResult
    public func clear() -> Bool {
        var count: UInt64 = 0
        return read(event.rawValue, &count, 8) == 8
    }

    /// Blocks until the eventfd is signalled (true) or the deadline passes (false), without clearing it.
    ///
    /// For threads that wait for nothing else, or for one more descriptor: `other` being readable counts as a signal.
    public func wait(until deadline: Instant, orReadable other: Int32? = nil) -> Bool {
        // poll(2) skips a negative descriptor.
        var descriptors = [event.rawValue, other ?? -1].map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
        while true {
            let remaining = max(0, deadline.nanoseconds - MonotonicClock.now().nanoseconds)
            // Round up, because waking early would cause a busy loop.
            let milliseconds = Int32(clamping: remaining / 1_000_000 + (remaining % 1_000_000 > 0 ? 1 : 0))
            if poll(&descriptors, 2, milliseconds) > 0 { return true }
            if remaining == 0 { return false }
        }
    }
}
