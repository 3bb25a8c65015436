internal import CLinux
internal import Glibc

/// A run of the program `age` as a filter. The key reaches it through a pipe, so no other process can see it.
///
/// Calls block while `age` computes. Releasing the object ends the process.
public final class AgeProcess {
    /// The direction of the filter.
    public enum Mode: String, Sendable {
        /// Encrypts to the identity's own recipient.
        case encrypt = "--encrypt"
        /// Decrypts.
        case decrypt = "--decrypt"
    }

    /// Why a run has failed.
    public enum Failure: Error, Hashable, Sendable {
        /// `age` has rejected its input with this message, which may quote that input.
        case rejected(String)
        /// `age` couldn't run to its end, for a reason that doesn't depend on the input. Full sentences.
        case unavailable(String)
    }

    /// Where Debian installs the program.
    public static let path = "/usr/bin/age"
    /// What to say if the program is missing.
    public static let missingMessage = "Backups need the program age. Install it with `sudo apt install age`."
    /// Whether the program is there.
    public static var isInstalled: Bool { access(path, X_OK) == 0 }

    /// The number of bytes that `age` has written so far.
    public private(set) var outputBytes: UInt64 = 0
    private let child: ChildProcess
    /// The child's standard input and output. A socket, unlike a pipe, can be written to without SIGPIPE.
    private let socket: Descriptor
    private var buffer = [UInt8](repeating: 0, count: 128 << 10)
    private var isReaped = false

    private static let idleTimeoutMilliseconds: Int32 = 120_000

    /// Starts the program with an identity: `AGE-SECRET-KEY-1…`.
    public init(_ mode: Mode, identity: String) throws(Failure) {
        guard Self.isInstalled else { throw .unavailable(Self.missingMessage) }
        var (data, key): ([Int32], [Int32]) = ([-1, -1], [-1, -1])
        let type = Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue)
        let hasDescriptors = socketpair(AF_UNIX, type, 0, &data) == 0 && bramble_pipe(&key) == 0
        let line = Array((identity + "\n").utf8)
        let hasKey = hasDescriptors && write(key[1], line, line.count) == line.count
        let code = errno
        defer { for end in [data[1], key[0], key[1]] where end >= 0 { close(end) } }
        let ownEnd = Descriptor(owning: data[0])
        do throws(SystemError) {
            guard hasKey else { throw SystemError(operation: "make a pipe", code: code) }
            child = try ChildProcess(
                [Self.path, mode.rawValue, "--identity", "/dev/fd/3"], environment: ["GOMAXPROCS=1"],
                descriptors: .init(input: data[1], output: data[1], extra: key[0]))
        } catch {
            throw .unavailable("The program age can't be started: \(error).")
        }
        socket = ownEnd
    }

    deinit {
        guard !isReaped else { return }
        child.terminate(force: true)
        while child.reap() == nil { usleep(1000) }
    }

    /// Passes bytes to the program, and returns its output so far, which is about as much.
    public func process(_ bytes: ArraySlice<UInt8>) throws(Failure) -> [UInt8] {
        var (rest, output) = (bytes, [UInt8]())
        while !rest.isEmpty {
            try wait(for: POLLIN | POLLOUT)
            let count = rest.withUnsafeBytes {
                send(socket.rawValue, $0.baseAddress, $0.count, Int32(MSG_DONTWAIT) | Int32(MSG_NOSIGNAL))
            }
            rest = rest.dropFirst(max(0, count))
            guard receive(into: &output) else {
                try waitForExit()
                throw .rejected("the input goes on after its end")
            }
        }
        return output
    }

    /// Ends the input, and returns the rest of the output once the program has succeeded.
    public func finish() throws(Failure) -> [UInt8] {
        var output: [UInt8] = []
        shutdown(socket.rawValue, Int32(SHUT_WR))
        while receive(into: &output) { try wait(for: POLLIN) }
        try waitForExit()
        return output
    }

    /// Appends the output that is there. Returns false at its end.
    private func receive(into output: inout [UInt8]) -> Bool {
        while true {
            let count = recv(socket.rawValue, &buffer, buffer.count, Int32(MSG_DONTWAIT))
            guard count > 0 else { return count < 0 && (errno == EAGAIN || errno == EINTR) }
            output += buffer[..<count]
            outputBytes += UInt64(count)
        }
    }

    private func wait(for events: Int32) throws(Failure) {
        var watched = pollfd(fd: socket.rawValue, events: Int16(events), revents: 0)
        guard poll(&watched, 1, Self.idleTimeoutMilliseconds) != 0 else {
            throw .unavailable("The program age has stopped answering.")
        }
    }

    private func waitForExit() throws(Failure) {
        guard !isReaped else { throw .unavailable("The program age has ended.") }
        var status = child.reap()
        while status == nil {
            usleep(1000)
            status = child.reap()
        }
        isReaped = true
        switch status {
        case .exited(0): return
        case .exited(1): throw .rejected(String(decoding: child.read(limit: 500) ?? [], as: UTF8.self))
        default: throw .unavailable("The program age was ended, perhaps for lack of memory.")
        }
    }
}
