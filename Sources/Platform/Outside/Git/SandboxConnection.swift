internal import Deploying
internal import Glibc
internal import LinuxPlatform

/// One request to the fetch or the build sandbox. Closing the connection stops the sandbox.
final class SandboxConnection: Sendable {
    private let stream: UnixStream
    private let unit: String

    /// How much longer than its own time limit a sandbox may be silent, in seconds.
    private static let graceSeconds = 120
    private static let chunkSize = 1 << 16

    /// Connects to the socket of `unit`, whose work has the time limit `timeout`. `path` is nil outside systemd.
    init(unit: String, path: String?, timeout: Duration) throws(SourceFailure) {
        guard let path else {
            throw SourceFailure(
                .refused, "Bramble wasn't started by its systemd service on this node, so it can't use \(unit).")
        }
        self.unit = unit
        do throws(SystemError) { stream = try UnixStream(path: path) } catch { throw Self.failure(error, of: unit) }
        var limit = timeval(tv_sec: Int(timeout.components.seconds) + Self.graceSeconds, tv_usec: 0)
        for option in [SO_RCVTIMEO, SO_SNDTIMEO] {
            setsockopt(stream.descriptor, SOL_SOCKET, option, &limit, socklen_t(MemoryLayout<timeval>.size))
        }
    }

    /// Runs blocking calls on a thread of their own. Cancelling the task makes this connection's calls return.
    func perform<Value: Sendable>(_ body: @escaping @Sendable () throws(SystemError) -> Value)
        async throws(SourceFailure) -> Value
    {
        let result: Result<Value, SystemError>
        do throws(SystemError) {
            let thread = try NamedThread<Result<Value, SystemError>>(name: "bramble-fetch") { Result(catching: body) }
            result = await withTaskCancellationHandler(operation: { await thread.value() }, onCancel: { self.close() })
        } catch {
            throw Self.failure(error, of: unit)
        }
        try Self.checkCancellation()
        do throws(SystemError) { return try result.get() } catch { throw Self.failure(error, of: unit) }
    }

    /// Lets `consume` read the rest of the response.
    func pass(to consume: @Sendable (Int32) async -> Void) async throws(SourceFailure) {
        await withTaskCancellationHandler(operation: { await consume(stream.descriptor) }, onCancel: { self.close() })
        try Self.checkCancellation()
    }

    /// Ends the request. The descriptor stays valid until the connection is released.
    func close() { _ = shutdown(stream.descriptor, Int32(SHUT_RDWR)) }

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

    /// Passes the response up to a zero byte to `handler`, while that returns true. Returns whether the zero byte has
    /// come. Blocks.
    func receive(_ handler: (ArraySlice<UInt8>) -> Bool) throws(SystemError) -> Bool {
        while let (bytes, isEnd) = try stream.receive(upTo: 0) {
            guard handler(bytes) else { break }
            if isEnd { return true }
        }
        return false
    }

    /// Copies `count` bytes to another sandbox, or until that has closed its connection. Returns false if this
    /// connection ends first. Blocks.
    func copy(_ count: Int, to other: SandboxConnection) throws(SystemError) -> Bool {
        var buffer = [UInt8](repeating: 0, count: Self.chunkSize)
        var remaining = count
        while remaining > 0 {
            let received = recv(stream.descriptor, &buffer, min(remaining, Self.chunkSize), 0)
            if received < 0, errno == EINTR { continue }
            guard received > 0 else { return false }
            guard try other.stream.send(buffer[..<received]) else { break }
            remaining -= received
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
