internal import Glibc
package import LinuxPlatform
internal import Synchronization

/// A socket pair between a task, which must not block, and a thread that does. Its buffer limits the memory in use.
///
/// While the buffer is full or empty, the task polls. That only happens during a transfer.
package final class ThreadPipe: Sendable {
    private let threadEnd: Descriptor
    private let taskEnd: Descriptor
    private let state = Mutex((isComplete: false, isCancelled: false))

    private static let pollInterval = Duration.milliseconds(4)
    private static let chunkSize = 64 << 10
    /// How long the thread's writes wait for a client that has stopped reading.
    private static let writeTimeout = timeval(tv_sec: 60, tv_usec: 0)

    package init() throws(SystemError) {
        var ends: [Int32] = [-1, -1]
        guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
            let code = errno
            throw SystemError(operation: "make a socket pair", code: code)
        }
        var timeout = Self.writeTimeout
        setsockopt(ends[0], SOL_SOCKET, SO_SNDTIMEO, &timeout, socklen_t(MemoryLayout<timeval>.size))
        threadEnd = Descriptor(owning: ends[0])
        taskEnd = Descriptor(owning: ends[1])
    }

    /// The thread's end.
    package var descriptor: Int32 { threadEnd.rawValue }
    /// Whether the task has sent all bytes.
    package var isComplete: Bool { state.withLock { $0.isComplete } }
    /// Whether the task hasn't cancelled.
    package var isAwaitingResponse: Bool { state.withLock { !$0.isCancelled } }

    /// Called by the thread when it's done. Later bytes from the task are discarded.
    package func closeThreadEnd() { shutdown(descriptor, Int32(SHUT_RDWR)) }

    /// Passes bytes to the thread.
    package func send(_ bytes: [UInt8]) async throws {
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes {
                Glibc.send(taskEnd.rawValue, $0.baseAddress, $0.count, Int32(MSG_DONTWAIT) | Int32(MSG_NOSIGNAL))
            }
            if count >= 0 {
                rest = rest.dropFirst(count)
            } else if errno == EAGAIN {
                try await Task.sleep(for: Self.pollInterval)
            } else {
                return
            }
        }
    }

    /// Tells the thread that it has got all bytes.
    package func finishSending() {
        state.withLock { $0.isComplete = true }
        shutdown(taskEnd.rawValue, Int32(SHUT_WR))
    }

    /// Returns the thread's next bytes; nil once it has closed its end.
    package func receive() async throws -> [UInt8]? {
        var buffer = [UInt8](repeating: 0, count: Self.chunkSize)
        while true {
            let count = recv(taskEnd.rawValue, &buffer, Self.chunkSize, Int32(MSG_DONTWAIT))
            if count > 0 { return Array(buffer.prefix(count)) }
            guard count < 0, errno == EAGAIN else { return nil }
            try await Task.sleep(for: Self.pollInterval)
        }
    }

    /// Tells the thread that the client has gone, and ends its reads and writes.
    package func cancel() {
        state.withLock { $0.isCancelled = true }
        shutdown(taskEnd.rawValue, Int32(SHUT_RDWR))
    }
}
