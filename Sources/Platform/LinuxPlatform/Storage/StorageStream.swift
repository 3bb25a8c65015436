internal import CLinux
internal import Glibc
internal import Synchronization

/// One request to the storage helper, with the bytes that go to it or come from it. All calls but `cancel` block.
///
/// Releasing the stream closes the connection, which ends the request.
public final class StorageStream: Sendable {
    private static let chunkSize = 1 << 16

    private let socket: UnixStream
    private let response = Mutex(StorageResponse())

    init(_ request: String, at path: String, idleTimeoutSeconds: Int) throws(SystemError) {
        socket = try UnixStream(path: path)
        var timeout = timeval(tv_sec: idleTimeoutSeconds, tv_usec: 0)
        for option in [SO_RCVTIMEO, SO_SNDTIMEO] {
            setsockopt(socket.descriptor, SOL_SOCKET, option, &timeout, socklen_t(MemoryLayout<timeval>.size))
        }
        _ = try socket.send(Array((request + "\n").utf8)[...])
    }

    /// Whether files changed while they were read, so that the copy may be inconsistent. Valid once `read` has
    /// returned nil.
    public var filesChanged: Bool { response.withLock { try? $0.finish() } == "changed" }

    /// Returns the next 1 to 65,536 bytes; nil at the end. Throws if the helper has failed or the stream is cut off.
    public func read() throws(StorageError) -> [UInt8]? {
        var buffer = [UInt8](repeating: 0, count: Self.chunkSize)
        while true {
            let count = recv(socket.descriptor, &buffer, Self.chunkSize, 0)
            let code = errno
            if count > 0 {
                let received = buffer[..<count]
                let payload = response.withLock { $0.append(received) }
                if !payload.isEmpty { return payload }
            } else if count == 0 || code == ECONNRESET {
                _ = try response.withLock { $0 }.finish()
                return nil
            } else if code != EINTR {
                throw Self.failure(SystemError(operation: "receive", code: code))
            }
        }
    }

    /// Sends bytes. Throws the helper's reason if it has given up, for example because the medium is full.
    public func write(_ bytes: ArraySlice<UInt8>) throws(StorageError) {
        let isOpen: Bool
        do throws(SystemError) { isOpen = try socket.send(bytes) } catch { throw Self.failure(error) }
        guard !isOpen else { return }
        try finish()
        throw StorageError(.failed, "Bramble's storage helper has ended before it had all data")
    }

    /// Ends the input, and waits until the helper is done and has synced what it wrote.
    public func finish() throws(StorageError) {
        closeInput()
        while try read() != nil {}
    }

    /// Ends the input. Safe to call from any thread.
    public func closeInput() { _ = shutdown(socket.descriptor, Int32(SHUT_WR)) }

    /// Makes blocked and later calls throw. Safe to call from any thread.
    public func cancel() { _ = shutdown(socket.descriptor, Int32(SHUT_RDWR)) }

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

    static func failure(_ error: SystemError) -> StorageError {
        let reason = error.code == EAGAIN ? "timeout" : error.reason
        return StorageError(
            .failed,
            "Bramble's storage helper doesn't answer (\(reason)). `systemctl status bramble-storage.socket` on that "
                + "node shows why")
    }
}
