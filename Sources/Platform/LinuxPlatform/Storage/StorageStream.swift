internal import Glibc
internal import Synchronization

/// One request to the storage helper, with the bytes that go to it or come from it. All calls but `cancel` block.
///
/// Releasing the stream closes the connection, which ends the request.
public final class StorageStream: Sendable {
    private let connection: HelperConnection
    private let response = Mutex(StorageResponse())

    init(_ connection: HelperConnection) { self.connection = connection }

    /// Whether files changed while they were read, so that the copy may be inconsistent. Valid once `read` has
    /// returned nil.
    public var filesChanged: Bool { response.withLock { try? $0.finish() } == "changed" }

    /// Returns the next 1 to 65,536 bytes; nil at the end. Throws if the helper has failed or the stream is cut off.
    public func read() throws(StorageError) -> [UInt8]? {
        while let received = try Self.attempt({ () throws(SystemError) in try connection.receive() }) {
            let payload = response.withLock { $0.append(received) }
            if !payload.isEmpty { return payload }
        }
        _ = try response.withLock { $0 }.finish()
        return nil
    }

    /// Sends bytes. Throws the helper's reason if it has given up, for example because the medium is full.
    public func write(_ bytes: ArraySlice<UInt8>) throws(StorageError) {
        if try Self.attempt({ () throws(SystemError) in try connection.send(bytes) }) { return }
        try finish()
        throw StorageError(.failed, "Bramble's storage helper has ended before it had all data")
    }

    /// Ends the input, and waits until the helper is done and has synced what it wrote.
    public func finish() throws(StorageError) {
        closeInput()
        while try read() != nil {}
    }

    /// Ends the input. Safe to call from any thread.
    public func closeInput() { connection.closeInput() }

    /// Makes blocked and later calls throw. Safe to call from any thread.
    public func cancel() { connection.close() }

    /// Reads a response that consists of lines, and returns the words of each.
    func readTable(maxSize: Int = 1 << 20) throws(StorageError) -> [[String]] {
        var bytes: [UInt8] = []
        while let chunk = try read() {
            bytes += chunk
            guard bytes.count <= maxSize else { throw StorageError(.failed, "the list of files is too long") }
        }
        return bytes.split(separator: 0x0A).map { line in
            line.split(separator: 0x20).map { String(decoding: $0, as: UTF8.self) }
        }
    }

    /// Calls `body`, and reports its error as a helper that doesn't answer.
    static func attempt<Value>(_ body: () throws(SystemError) -> Value) throws(StorageError) -> Value {
        do throws(SystemError) { return try body() } catch {
            let reason = error.code == EAGAIN ? "timeout" : error.reason
            let advice = "`systemctl status bramble-storage.socket` on that node shows why"
            throw StorageError(.failed, "Bramble's storage helper doesn't answer (\(reason)). \(advice)")
        }
    }
}
