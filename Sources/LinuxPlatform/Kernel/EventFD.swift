internal import CLinux
internal import Glibc
public import Wire

/// Wakes a thread that waits in a `Poller`, from any thread (eventfd).
///
/// Signals that come before the waiting thread gets to `clear()` are one.
public final class EventFD: Sendable {
    private let event: Descriptor

    /// A wake-up that has not been signalled.
    public init() throws(SystemError) {
        let flags = Int32(EFD_CLOEXEC | EFD_NONBLOCK)
        event = try Descriptor(eventfd(0, flags), "make an eventfd")
    }

    /// To be watched for reading.
    public var descriptor: Int32 { event.rawValue }

    /// Makes the descriptor ready. Safe on any thread; never blocks.
    public func signal() {
        var one: UInt64 = 1
        _ = write(event.rawValue, &one, 8)
    }

    /// Makes the descriptor unready again; says whether it had been signalled.
    @discardableResult
    public func clear() -> Bool {
        var count: UInt64 = 0
        return read(event.rawValue, &count, 8) == 8
    }

    /// Waits until it is signalled, or until the instant has come; says whether it was. For a thread that watches nothing
    /// else. It stays signalled.
    public func wait(until deadline: Instant) -> Bool {
        while true {
            let remaining = max(0, deadline.nanoseconds - MonotonicClock.now().nanoseconds)
            var pollDescriptor = pollfd(fd: event.rawValue, events: Int16(POLLIN), revents: 0)
            // Rounded up: to wake too early would be to ask again and again.
            if poll(&pollDescriptor, 1, Int32(clamping: remaining / 1_000_000 + (remaining % 1_000_000 > 0 ? 1 : 0)))
                > 0
            {
                return true
            }
            if remaining == 0 { return false }
        }
    }
}
