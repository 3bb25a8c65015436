public import Homes

/// An open, authenticated link to another home.
public protocol LinkSession: AnyObject, Sendable {
    /// Sends a message of at most `LinkChannel.maxMessageSize` bytes. Any task may call this, and messages of one channel
    /// arrive in order.
    ///
    /// Returns when the socket has the message. Waits while the other home has 2 MiB of unread messages on this channel.
    /// If the task is cancelled, the message may still be sent.
    func send(_ message: [UInt8], on channel: LinkChannel) async throws(LinkError)

    /// Returns the next message of a channel. Only one task at a time may wait for each channel.
    func receive(on channel: LinkChannel) async throws(LinkError) -> [UInt8]

    /// Closes the link. The homes then connect again.
    func close()
}

/// Why a link, or one operation on it, failed.
public enum LinkError: Error, Hashable, Sendable {
    /// There is no link to that home, or it has ended.
    case closed
    /// The task was cancelled.
    case cancelled
    /// The other home didn't answer in time.
    case timedOut
    /// The message exceeds `LinkChannel.maxMessageSize`.
    case tooLarge
    /// The other home has broken the protocol.
    case malformed
    /// The other home doesn't know this kind of request, or has too many.
    case refused
}

extension LinkError {
    /// Runs an operation that ends when it is cancelled, and throws ``timedOut`` if it takes too long.
    public static func withTimeout<Value: Sendable>(
        _ timeout: Duration, _ operation: @escaping @Sendable () async throws -> Value
    ) async throws(LinkError) -> Value {
        do {
            return try await withThrowingTaskGroup(of: Value.self) { group in
                defer { group.cancelAll() }
                group.addTask { try await operation() }
                group.addTask {
                    try await Task.sleep(for: timeout)
                    throw LinkError.timedOut
                }
                guard let value = try await group.next() else { throw LinkError.cancelled }
                return value
            }
        } catch {
            throw error as? LinkError ?? (error is CancellationError ? .cancelled : .closed)
        }
    }
}
