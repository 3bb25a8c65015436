internal import CLinux
internal import Glibc

/// A non-blocking listener on a Unix domain socket.
public final class UnixListener {
    private let socket: Descriptor
    private let path: String
    private let identity: (device: UInt64, inode: UInt64)?

    private static let maxLockAttempts = 400
    private static let lockRetryMicroseconds: UInt32 = 5000

    /// Listens at `path` with the given file mode.
    ///
    /// A stale socket file is replaced, but only after ECONNREFUSED has shown that nothing listens on it. Throws
    /// EADDRINUSE if another listener is active and ENOTSOCK if the file is not a socket; neither is touched.
    public init(path: String, mode: UInt32 = 0o660) throws(SystemError) {
        let operation = "listen at \(path)"
        // Lock the directory, so that two processes starting at once do not mistake each other's new socket for stale.
        let directoryLock = try Descriptor(open(path.parentDirectory, O_RDONLY | O_DIRECTORY | O_CLOEXEC), operation)
        try Self.acquireLock(on: directoryLock, path)
        let flags = Int32(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue)
        let socket = try Descriptor.socket(AF_UNIX, flags, 0, "a control socket")
        // The socket file inherits the unbound socket's mode, which closes the race between bind and chmod.
        _ = fchmod(socket.rawValue, mode)
        try Self.removeStaleSocket(path)
        try check(bramble_bind_unix(socket.rawValue, path), operation)
        try check(chmod(path, mode), operation)
        try check(listen(socket.rawValue, 16), operation)
        var identity = (device: UInt64(0), inode: UInt64(0))
        let socketStatus = bramble_is_socket(path, &identity.device, &identity.inode)
        self.identity = socketStatus == 1 ? identity : nil
        self.socket = socket
        self.path = path
        directoryLock.lock(LOCK_UN)
    }

    /// Unlinks the path, unless another socket has replaced this one.
    deinit {
        var current = (device: UInt64(0), inode: UInt64(0))
        guard let identity, bramble_is_socket(path, &current.device, &current.inode) == 1, current == identity else {
            return
        }
        unlink(path)
    }

    /// The file descriptor to poll for reading.
    public var descriptor: Int32 { socket.rawValue }

    /// Accepts the next pending connection; nil if there is none.
    public func accept() throws(SystemError) -> UnixConnection? {
        guard let accepted = try acceptDescriptor() else { return nil }
        return UnixConnection(Descriptor(owning: accepted))
    }

    /// Like `accept()`, but returns a connection that can also pass file descriptors.
    public func acceptChannel() throws(SystemError) -> UnixChannel? {
        guard let accepted = try acceptDescriptor() else { return nil }
        return UnixChannel(Descriptor(owning: accepted))
    }

    private func acceptDescriptor() throws(SystemError) -> Int32? {
        let accepted = bramble_accept(socket.rawValue)
        guard accepted < 0 else { return accepted }
        if [EAGAIN, EINTR, ECONNABORTED].contains(errno) { return nil }
        throw .fromErrno("accept a connection at \(path)")
    }

    /// Locks the socket's directory, retrying for two seconds. Other processes hold the lock only briefly unless they
    /// hang.
    private static func acquireLock(on directoryLock: borrowing Descriptor, _ path: String) throws(SystemError) {
        for _ in 0..<maxLockAttempts {
            if directoryLock.lock(LOCK_EX | LOCK_NB) == 0 { return }
            usleep(lockRetryMicroseconds)
        }
        throw addressInUseError(path)
    }

    /// Removes a socket file left behind by a dead process.
    private static func removeStaleSocket(_ path: String) throws(SystemError) {
        var identity = (device: UInt64(0), inode: UInt64(0))
        let socketStatus = bramble_is_socket(path, &identity.device, &identity.inode)
        if socketStatus < 0 { return }
        guard socketStatus == 1 else {
            throw SystemError(
                operation: "listen at \(path)", code: ENOTSOCK,
                advice: "There is a file with this name that isn't a socket. Move it away.")
        }
        let flags = Int32(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue)
        let probe = try Descriptor.socket(AF_UNIX, flags, 0, "a control socket")
        guard probe.connect(to: path) == ECONNREFUSED else { throw addressInUseError(path) }
        try check(unlink(path), "remove the old socket \(path)")
    }

    private static func addressInUseError(_ path: String) -> SystemError {
        SystemError(
            operation: "listen at \(path)", code: EADDRINUSE,
            advice: "Another bramble is already running here. Stop it, or set a different [node] control path.")
    }
}
