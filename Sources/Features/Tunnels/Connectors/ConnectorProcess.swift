internal import Balancing
internal import Glibc
internal import LinuxPlatform
internal import ReverseProxy
internal import Synchronization
internal import Wire

/// A running connector, as its supervisor sees it: its process group, its output and its readiness.
final class ConnectorProcess {
    /// The result of the readiness probes, which have their own thread because they may block.
    private final class Readiness: Sendable {
        let isReady = Atomic(false)
        let isCancelled = Atomic(false)
    }

    private let process: ChildProcess
    private let token: String
    private let readiness = Readiness()
    private var partialLine: [UInt8] = []

    /// How long a connector without `/ready` must run to count as ready, in seconds.
    private static let minUptime: UInt32 = 3
    private static let maxLineLength = 16 << 10
    /// The variables of the unit that the connector gets, too.
    private static let inheritedVariables = ["HOME", "LANG", "PATH", "STATE_DIRECTORY", "TMPDIR", "USER"]

    /// Writes the files and starts the connector. If that fails, logs why and returns nil.
    init?(_ launch: ConnectorLaunch, in directory: String) {
        var environment = Self.inheritedVariables.compactMap { name in
            getenv(name).map { "\(name)=\(String(cString: $0))" }
        }
        environment += ["PORT=\(launch.port)", "NODE=\(launch.nodeName)", "RUNTIME_DIRECTORY=\(directory)"]
        if let program = launch.program { environment.append("PROGRAM=\(program)") }
        var files = launch.files
        if !launch.token.isEmpty {
            environment.append("TUNNEL_TOKEN=\(launch.token)")
            files["token"] = launch.token
        }
        // With a trap, the shell waits for its command after SIGTERM.
        let script = "trap exit TERM; cd \"$RUNTIME_DIRECTORY\" || exit\n" + launch.command
        do throws(SystemError) {
            try Self.write(files, to: directory)
            process = try ChildProcess(["/bin/sh", "-c", script], environment: environment)
        } catch {
            Self.log("the connector can't be started: \(error)")
            return nil
        }
        token = launch.token
        let (readiness, port) = (readiness, launch.readinessPort)
        _ = try? NamedThread(name: "bramble-ready") { ConnectorProcess.probe(port, readiness) }
    }

    deinit { readiness.isCancelled.store(true, ordering: .relaxed) }

    /// Whether the connector is ready for visitors.
    var isReady: Bool { readiness.isReady.load(ordering: .relaxed) }

    /// Sends SIGTERM, or SIGKILL if `force` is true.
    func signal(force: Bool) { process.terminate(force: force) }

    /// Copies the output to the journal. Returns false if the connector has exited; don't use it afterwards.
    func poll() -> Bool {
        let status = process.reap(killingGroup: true)
        // A limit, so that a connector that never stops writing can't outlast its lease.
        for _ in 0..<16 {
            guard let bytes = process.read(limit: 1 << 16), !bytes.isEmpty else { break }
            partialLine += bytes
            let end = partialLine.lastIndex(of: UInt8(ascii: "\n")).map { $0 + 1 }
            copyOutput(upTo: end ?? (partialLine.count > Self.maxLineLength ? partialLine.count : 0))
        }
        guard let status else { return true }
        copyOutput(upTo: partialLine.count)
        switch status {
        case .exited(let code): Self.log("the connector has exited with status \(code)")
        case .signalled(let number): Self.log("the connector was ended by signal \(number)")
        }
        return false
    }

    /// Sends SIGTERM, and SIGKILL after `delay`. Returns when the connector has exited.
    func stop(within delay: Duration) {
        signal(force: false)
        let deadline = MonotonicClock.now().advanced(by: delay)
        while poll() {
            if deadline <= MonotonicClock.now() { signal(force: true) }
            usleep(20_000)
        }
    }

    /// Writes a line of the supervisor's own to the journal.
    static func log(_ message: String) { emit("supervisor: \(message)\n") }

    private func copyOutput(upTo end: Int) {
        guard end > 0 else { return }
        let secret = Array(token.utf8)
        let bytes = Array(partialLine[..<end])
        partialLine.removeFirst(end)
        let masked = secret.isEmpty ? bytes : bytes.replacing(secret, with: Array("<secret>".utf8))
        Self.emit(String(decoding: masked, as: UTF8.self) + (bytes.last == UInt8(ascii: "\n") ? "" : "\n"))
    }

    private static func emit(_ text: String) { _ = Glibc.write(STDOUT_FILENO, text, text.utf8.count) }

    private static func probe(_ port: UInt16?, _ readiness: Readiness) {
        guard let port else {
            sleep(minUptime)
            return readiness.isReady.store(true, ordering: .relaxed)
        }
        let check = UpstreamHealthCheck(port: port, path: "/ready")
        while !readiness.isCancelled.load(ordering: .relaxed) {
            let isReady = check.runBlocking() == nil
            readiness.isReady.store(isReady, ordering: .relaxed)
            usleep(isReady ? 1_000_000 : 250_000)
        }
    }

    /// Replaces the files in `directory`. `ssh` refuses a key that others may read.
    private static func write(_ files: [String: String], to directory: String) throws(SystemError) {
        for name in Directory.names(in: directory) { unlink("\(directory)/\(name)") }
        for (name, text) in files {
            let flags = O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC
            let file = try Descriptor(open("\(directory)/\(name)", flags, 0o600), "write the file \(name)")
            guard Glibc.write(file.rawValue, text, text.utf8.count) == text.utf8.count else {
                throw .fromErrno("write the file \(name)")
            }
        }
    }
}
