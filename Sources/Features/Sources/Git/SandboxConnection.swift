internal import Deploying
internal import Glibc
internal import LinuxPlatform

/// One request to the fetch or the build sandbox. Closing the connection stops the sandbox.
final class SandboxConnection: Sendable {
    let stream: HelperConnection
    private let unit: String

    /// How much longer than its own time limit a sandbox may be silent, in seconds.
    private static let graceSeconds = 120

    /// Connects to the socket of `unit`, whose work has the time limit `timeout`. `path` is nil outside systemd.
    init(unit: String, path: String?, timeout: Duration) throws(SourceFailure) {
        guard let path else {
            throw SourceFailure(
                .refused, "Bramble wasn't started by its systemd service on this node, so it can't use \(unit).")
        }
        self.unit = unit
        let seconds = Int(timeout.components.seconds) + Self.graceSeconds
        do throws(SystemError) { stream = try HelperConnection(path: path, idleTimeoutSeconds: seconds) } catch {
            throw Self.failure(error, of: unit)
        }
    }

    /// Runs blocking calls on a thread of their own. Cancelling the task makes this connection's calls return.
    func perform<Value: Sendable>(_ body: @Sendable () throws(SystemError) -> Value) async throws(SourceFailure)
        -> Value
    {
        let result = await stream.perform(threadName: "bramble-fetch", body)
        try Self.checkCancellation()
        return try result.mapError { Self.failure($0, of: unit) }.get()
    }

    /// Lets `consume` read the rest of the response.
    func pass(to consume: @Sendable (Int32) async -> Void) async throws(SourceFailure) {
        await withTaskCancellationHandler(operation: { await consume(stream.descriptor) }, onCancel: { stream.close() })
        try Self.checkCancellation()
    }

    /// Sends fields, each with a zero byte after it. Blocks.
    func send(_ fields: [String]) throws(SystemError) {
        _ = try stream.send(fields.flatMap { Array($0.utf8) + [0] }[...])
    }

    /// Sends a keyword and a file's size as fields, and then its content. Blocks.
    func send(_ keyword: String, file path: String) throws(SystemError) {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        var status = stat()
        guard file >= 0, fstat(file, &status) == 0 else { throw SystemError(operation: "read a file", code: EIO) }
        defer { _ = Glibc.close(file) }
        try send([keyword, "\(status.st_size)"])
        try stream.send(contentsOf: file)
    }

    /// Copies `count` bytes to another sandbox, or until that has closed its connection. Returns false if this
    /// connection ends first. Blocks.
    func copy(_ count: Int, to other: SandboxConnection) throws(SystemError) -> Bool {
        var remaining = count
        while remaining > 0 {
            guard let bytes = try? stream.receive(maxCount: remaining) else { return false }
            guard try other.stream.send(bytes) else { break }
            remaining -= bytes.count
        }
        return true
    }

    private static func checkCancellation() throws(SourceFailure) {
        if Task.isCancelled { throw SourceFailure(.transient, "The fetch was stopped.") }
    }

    private static func failure(_ error: SystemError, of unit: String) -> SourceFailure {
        let isMissing = [ENOENT, ECONNREFUSED, EACCES].contains(error.code)
        let advice = isMissing ? " Start it on this node: `sudo systemctl start \(unit)`." : ""
        let reason = error.code == EAGAIN ? "timeout" : error.reason
        return SourceFailure(isMissing ? .refused : .transient, "\(unit) doesn't answer (\(reason)).\(advice)")
    }
}
