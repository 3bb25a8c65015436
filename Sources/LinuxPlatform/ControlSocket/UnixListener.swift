internal import CLinux
internal import Glibc

/// Accepts connections at a path.
public final class UnixListener {
    private let socket: Descriptor
    private let path: String
    private let identity: (device: UInt64, inode: UInt64)?

    private static let maxLockAttempts = 400
    private static let lockRetryMicroseconds: UInt32 = 5000

    /// Listens at `path`, with these permissions.
    ///
    /// A socket that a dead process left there is replaced, but only after a refused connection has shown that no one
    /// listens. A living listener (EADDRINUSE) and a file that is no socket (ENOTSOCK) stay as they are.
    public init(path: String, mode: UInt32 = 0o660) throws(SystemError) {
        let operation = "listen at \(path)"
        // Two processes that start at once must not take each other's fresh socket for a stale one.
        let directoryLock = try Descriptor(open(Self.parent(of: path), O_RDONLY | O_DIRECTORY | O_CLOEXEC), operation)
        try Self.acquireLock(on: directoryLock, path)
        let flags = Int32(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue)
        let socket = try Descriptor.socket(AF_UNIX, flags, 0, "a control socket")
        // The mode of the unbound socket becomes that of the file, so no one gets in between bind and chmod.
        _ = fchmod(socket.rawValue, mode)
        try Self.removeStaleSocket(path)
        try check(bramble_bind_unix(socket.rawValue, path), operation)
        try check(chmod(path, mode), operation)
        try check(listen(socket.rawValue, 16), operation)
        var identity = (device: UInt64(0), inode: UInt64(0))
        let found = bramble_is_socket(path, &identity.device, &identity.inode)
        self.identity = found == 1 ? identity : nil
        self.socket = socket
        self.path = path
        directoryLock.lock(LOCK_UN)
    }

    /// The path is removed, unless another socket has taken its place.
    deinit {
        var current = (device: UInt64(0), inode: UInt64(0))
        guard let identity, bramble_is_socket(path, &current.device, &current.inode) == 1, current == identity else {
            return
        }
        unlink(path)
    }

    /// To be watched for reading.
    public var descriptor: Int32 { socket.rawValue }

    /// The next connection that waits; nil if none does.
    public func accept() throws(SystemError) -> UnixConnection? {
        guard let number = try acceptDescriptor() else { return nil }
        return UnixConnection(Descriptor(owning: number))
    }

    /// The same, for a connection that carries open files, too.
    public func acceptChannel() throws(SystemError) -> UnixChannel? {
        guard let number = try acceptDescriptor() else { return nil }
        return UnixChannel(Descriptor(owning: number))
    }

    private func acceptDescriptor() throws(SystemError) -> Int32? {
        let number = bramble_accept(socket.rawValue)
        guard number < 0 else { return number }
        if [EAGAIN, EINTR, ECONNABORTED].contains(errno) { return nil }
        throw .fromErrno("accept a connection at \(path)")
    }

    /// Waits for its turn: whoever makes another socket in this folder is done in a moment, unless it hangs.
    private static func acquireLock(on directoryLock: borrowing Descriptor, _ path: String) throws(SystemError) {
        for _ in 0..<maxLockAttempts {
            if directoryLock.lock(LOCK_EX | LOCK_NB) == 0 { return }
            usleep(lockRetryMicroseconds)
        }
        throw addressInUseError(path)
    }

    /// Removes what a dead process left at the path.
    private static func removeStaleSocket(_ path: String) throws(SystemError) {
        var identity = (device: UInt64(0), inode: UInt64(0))
        let found = bramble_is_socket(path, &identity.device, &identity.inode)
        if found < 0 { return }
        guard found == 1 else {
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

    private static func parent(of path: String) -> String {
        guard let slash = path.lastIndex(of: "/") else { return "." }
        return slash == path.startIndex ? "/" : String(path[..<slash])
    }
}
