internal import CLinux
internal import Glibc

/// A program of the user's that this process has started: in a session of its own, so that it can be ended with all that
/// it has started, and with no descriptor of ours but the way for its output.
///
/// It is started by `posix_spawn`, which copies no memory and takes no lock of ours along.
public final class ChildProcess {
    /// How a program ended.
    public enum ExitStatus: Hashable, Sendable {
        /// By itself, with this code.
        case exited(Int32)
        /// By this signal.
        case signalled(Int32)
    }

    private let pid: pid_t
    private let output: Descriptor
    private let pidfd: Descriptor?

    /// Starts `arguments[0]`, an absolute path, with the others as its arguments and `environment` as its whole
    /// environment ("NAME=value"). No shell reads them.
    ///
    /// Throws the error number of a program that is missing or cannot be executed, too.
    public init(_ arguments: [String], environment: [String]) throws(SystemError) {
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
        let code = bramble_spawn(&childPID, path, &argv, &envp, writeEnd.rawValue)
        guard code == 0 else { throw SystemError(operation: "start \(path)", code: code) }
        pid = childPID
        output = readEnd
        let handle = bramble_pidfd(childPID)
        pidfd = handle >= 0 ? Descriptor(owning: handle) : nil
    }

    /// Runs a system's program to its end, which may take a while. Throws the first line of what it said if it fails.
    /// `killOnParentExit`: the kernel kills it when this process ends. It has a session of its own, so Ctrl-C doesn't reach it.
    public static func run(_ arguments: [String], killOnParentExit: Bool = false) throws(SystemError) {
        let wrapper = killOnParentExit ? ["/usr/bin/setpriv", "--pdeathsig", "KILL", "--"] : []
        let child = try ChildProcess(wrapper + arguments, environment: ["LC_ALL=C.UTF-8", "PATH=/usr/bin:/bin"])
        var output: [UInt8] = []
        while true {
            let bytes = child.read()
            output += (bytes ?? []).prefix(500 - min(500, output.count))
            if bytes?.isEmpty ?? true, let status = child.reap() {
                if status == .exited(0) { return }
                let line = String(decoding: output.prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self)
                throw SystemError(operation: "run \(arguments[0]): \(line.isEmpty ? "\(status)" : line)", code: EIO)
            }
            if bytes?.isEmpty ?? true { usleep(10_000) }
        }
    }

    /// What it prints: to be watched for reading.
    public var outputDescriptor: Int32 { output.rawValue }

    /// Becomes readable when it has ended; nil on kernels before 5.3, where `ending()` must be asked now and then.
    public var exitDescriptor: Int32? {
        switch pidfd {
        case .some(let pidfd): pidfd.rawValue
        case .none: nil
        }
    }

    /// What it has printed since the last call, at most `limit` bytes; never blocks. Nil when nothing more will come.
    public func read(limit: Int = 4096) -> [UInt8]? {
        var buffer = [UInt8](repeating: 0, count: limit)
        let count = output.read(into: &buffer)
        if count > 0 { return Array(buffer.prefix(count)) }
        return count < 0 && (errno == EAGAIN || errno == EINTR) ? [] : nil
    }

    /// Asks it, and all that it has started and that has made no session of its own, to end (SIGTERM), or ends it
    /// (SIGKILL).
    public func terminate(force: Bool) { kill(-pid, force ? SIGKILL : SIGTERM) }

    /// How it ended; nil while it runs. The kernel forgets it when this has said how it ended: to be asked no more then.
    /// - Parameter rest: whether what it has started and left is ended with it.
    public func reap(killingGroup killsGroup: Bool = false) -> ExitStatus? {
        guard bramble_has_ended(pid) != 0 else { return nil }
        // Before it is reaped: afterwards the number of its group may be another's.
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
