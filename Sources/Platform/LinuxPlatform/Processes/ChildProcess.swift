internal import CLinux
internal import Glibc

/// A child process of the daemon, in its own session so that it can be killed together with its descendants.
///
/// It inherits no descriptors except its output pipe and those that it is given. It is started with `posix_spawn`, which copies neither memory nor
/// held locks.
///
/// The daemon doesn't use swift-subprocess, which spawns from its own worker thread. Capabilities are per thread, so a
/// hook must be spawned by the thread that has dropped them. The library also keeps three threads, and joins the worker
/// at exit, so a spawn that hangs on a failing disk would block the shutdown.
public final class ChildProcess {
    /// How a process terminated.
    public enum ExitStatus: Hashable, Sendable {
        /// The process exited with this code.
        case exited(Int32)
        /// The process was killed by this signal.
        case signalled(Int32)

        /// Unless the status is 0, throws an error with the first line of the program's output.
        public func requireSuccess(of program: String, output: [UInt8]) throws(SystemError) {
            if self == .exited(0) { return }
            let line = String(decoding: output.prefix(500).prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self)
            throw SystemError(operation: "run \(program): \(line.isEmpty ? "\(self)" : line)", code: EIO)
        }
    }

    /// The descriptors of a child that is a filter. The output pipe then only gets its standard error.
    public struct Descriptors: Sendable {
        /// Its standard input.
        let input: Int32
        /// Its standard output.
        let output: Int32
        /// Its descriptor 3.
        let extra: Int32
    }

    private let pid: pid_t
    private let output: Descriptor
    private let pidfd: Descriptor?

    /// Starts the executable at the absolute path `arguments[0]`, without a shell.
    ///
    /// `environment` is the complete environment, as "NAME=value" strings. Also throws if the program is missing or not
    /// executable.
    public init(_ arguments: [String], environment: [String], descriptors: Descriptors? = nil) throws(SystemError) {
        guard let path = arguments.first else {
            throw SystemError(operation: "start a program without a name", code: EINVAL)
        }
        var pipeEnds: [Int32] = [-1, -1]
        try check(bramble_pipe(&pipeEnds), "make a pipe")
        let readEnd = Descriptor(owning: pipeEnds[0])
        let writeEnd = Descriptor(owning: pipeEnds[1])
        _ = fcntl(readEnd.rawValue, F_SETFL, O_NONBLOCK)
        var argv: [UnsafeMutablePointer<CChar>?] = arguments.map { text in strdup(text) } + [nil]
        var envp: [UnsafeMutablePointer<CChar>?] = environment.map { text in strdup(text) } + [nil]
        defer { for text in argv + envp { free(text) } }
        var childPID = pid_t()
        let code = bramble_spawn(
            &childPID, path, &argv, &envp, descriptors?.input ?? -1, descriptors?.output ?? pipeEnds[1],
            writeEnd.rawValue, descriptors?.extra ?? -1)
        guard code == 0 else { throw SystemError(operation: "start \(path)", code: code) }
        pid = childPID
        output = readEnd
        let descriptor = bramble_pidfd_open(childPID)
        pidfd = descriptor >= 0 ? Descriptor(owning: descriptor) : nil
    }

    /// Runs a system program and blocks until it exits. If it fails, throws an error with the first line of its output.
    public static func run(_ arguments: [String]) throws(SystemError) {
        let child = try ChildProcess(arguments, environment: ["LC_ALL=C.UTF-8", "PATH=/usr/bin:/bin"])
        var output: [UInt8] = []
        while true {
            let bytes = child.read()
            output += (bytes ?? []).prefix(500 - min(500, output.count))
            if bytes?.isEmpty ?? true, let status = child.reap() {
                return try status.requireSuccess(of: arguments[0], output: output)
            }
            if bytes?.isEmpty ?? true { usleep(10_000) }
        }
    }

    /// The read end of the output pipe, to poll for reading.
    public var outputDescriptor: Int32 { output.rawValue }

    /// A pidfd that becomes readable on exit; nil on kernels before 5.3, where `reap` must be polled instead.
    public var exitDescriptor: Int32? {
        switch pidfd {
        case .some(let pidfd): pidfd.rawValue
        case .none: nil
        }
    }

    /// Reads at most `limit` bytes of output; never blocks. Returns an empty array if none is available and nil at end
    /// of file.
    public func read(limit: Int = 4096) -> [UInt8]? {
        var buffer = [UInt8](repeating: 0, count: limit)
        let count = output.read(into: &buffer)
        if count > 0 { return Array(buffer.prefix(count)) }
        return count < 0 && (errno == EAGAIN || errno == EINTR) ? [] : nil
    }

    /// Sends SIGTERM, or SIGKILL if `force` is true, to the child's process group.
    public func terminate(force: Bool) { kill(-pid, force ? SIGKILL : SIGTERM) }

    /// Reaps the child and returns its exit status; nil while it is running. Do not call this again after a non-nil
    /// result.
    /// - Parameter killsGroup: whether to also kill the processes that remain in the child's process group.
    public func reap(killingGroup killsGroup: Bool = false) -> ExitStatus? {
        guard bramble_has_exited(pid) != 0 else { return nil }
        // Kill before reaping, because the process group ID can be reused afterwards.
        if killsGroup { terminate(force: true) }
        var code: Int32 = -1
        var signal: Int32 = -1
        switch bramble_reap(pid, &code, &signal) {
        case 0: return nil
        case 1: return signal >= 0 ? .signalled(signal) : .exited(code)
        default: return .exited(-1)
        }
    }
}
