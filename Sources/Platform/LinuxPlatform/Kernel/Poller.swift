internal import CLinux
internal import Glibc
public import Wire

/// A level-triggered epoll instance that waits for ready descriptors or a deadline.
public final class Poller {
    /// A caller-chosen identifier for a registered descriptor. Several descriptors may share one.
    public struct Token: Hashable, Sendable {
        /// The value stored in the epoll event's data field.
        public let rawValue: UInt64

        /// Creates a token with the given value.
        public init(_ rawValue: UInt64) { self.rawValue = rawValue }
    }

    /// The events to wait for.
    public struct Interest: OptionSet, Hashable, Sendable {
        /// The epoll event bits.
        public let rawValue: UInt32

        /// Creates an interest from epoll event bits.
        public init(rawValue: UInt32) { self.rawValue = rawValue }

        /// Data or a connection is waiting, or the peer has closed (EPOLLIN).
        public static let readable = Interest(rawValue: EPOLLIN.rawValue)
        /// The descriptor can be written (EPOLLOUT).
        public static let writable = Interest(rawValue: EPOLLOUT.rawValue)
    }

    /// A readiness event for one descriptor.
    public struct Event: Hashable, Sendable {
        /// The token that the descriptor was added with.
        public let token: Token
        /// Reading will not block.
        public let isReadable: Bool
        /// Writing will not block.
        public let isWritable: Bool
        /// EPOLLERR or EPOLLHUP is set. A read reveals which.
        public let hasErrorOrHangup: Bool
    }

    private let epoll: Descriptor
    private var events = [epoll_event](repeating: epoll_event(), count: 64)
    private var usesNanosecondTimeout: Bool

    /// Creates a poller with no descriptors.
    public convenience init() throws(SystemError) { try self.init(usesNanosecondTimeout: true) }

    /// Creates a poller. Pass false to use the millisecond epoll_wait fallback for older kernels from the start.
    init(usesNanosecondTimeout: Bool) throws(SystemError) {
        self.usesNanosecondTimeout = usesNanosecondTimeout
        epoll = try Descriptor(epoll_create1(Int32(EPOLL_CLOEXEC)), "make an epoll instance")
    }

    /// Readable while `wait` would return an event.
    public var descriptor: Int32 { epoll.rawValue }

    /// Registers a descriptor. The caller still owns it.
    public func add(_ descriptor: Int32, token: Token, for interest: Interest = .readable) throws(SystemError) {
        try control(EPOLL_CTL_ADD, descriptor, interest, token, "watch a descriptor")
    }

    /// Changes the token and interest of a registered descriptor.
    public func modify(_ descriptor: Int32, token: Token, for interest: Interest) throws(SystemError) {
        try control(EPOLL_CTL_MOD, descriptor, interest, token, "change the watch on a descriptor")
    }

    /// Deregisters a descriptor. Closing a descriptor deregisters it automatically.
    public func remove(_ descriptor: Int32) throws(SystemError) {
        try control(EPOLL_CTL_DEL, descriptor, [], Token(0), "stop watching a descriptor")
    }

    /// Waits until a registered descriptor is ready or the deadline passes; a nil deadline waits indefinitely.
    ///
    /// Returns at once if the deadline is in the past. An empty result means a timeout or an interrupting signal.
    public func wait(until deadline: Instant?) throws(SystemError) -> [Event] {
        let remaining = deadline.map { max(0, $0.nanoseconds - MonotonicClock.now().nanoseconds) }
        let count = wait(nanoseconds: remaining)
        guard count >= 0 else {
            if errno == EINTR { return [] }
            throw .fromErrno("wait for events")
        }
        guard count > 0 else { return [] }
        return events.prefix(Int(count)).map { event in
            var event = event
            return Event(
                token: Token(bramble_epoll_token(&event)),
                isReadable: event.events & EPOLLIN.rawValue != 0,
                isWritable: event.events & EPOLLOUT.rawValue != 0,
                hasErrorOrHangup: event.events & (EPOLLERR.rawValue | EPOLLHUP.rawValue) != 0)
        }
    }

    /// Calls epoll_pwait2. If the kernel (before 5.11) or a sandbox lacks it, uses epoll_wait, rounding up to
    /// milliseconds.
    private func wait(nanoseconds: Int64?) -> Int32 {
        let capacity = Int32(events.count)
        if usesNanosecondTimeout {
            let seconds = nanoseconds.map { $0 / 1_000_000_000 } ?? -1
            let remainder = (nanoseconds ?? 0) % 1_000_000_000
            let count = bramble_epoll_wait(epoll.rawValue, &events, capacity, seconds, remainder)
            guard count < 0, errno == ENOSYS || errno == EPERM else { return count }
            usesNanosecondTimeout = false
        }
        let milliseconds = nanoseconds.map { Int32(clamping: $0 / 1_000_000 + ($0 % 1_000_000 > 0 ? 1 : 0)) } ?? -1
        return epoll_wait(epoll.rawValue, &events, capacity, milliseconds)
    }

    private func control(
        _ operation: Int32, _ descriptor: Int32, _ interest: Interest, _ token: Token, _ description: String
    ) throws(SystemError) {
        try check(
            bramble_epoll_control(epoll.rawValue, operation, descriptor, interest.rawValue, token.rawValue), description
        )
    }
}
