public import Homes
internal import NIOCore
internal import Synchronization
public import Wire

/// A connection on which both sides have proved the key of `credential`. Its owner must close it.
public final class LinkConnection: LinkSession {
    /// What the dialing side has proved.
    public let credential: LinkCredential
    /// The address of the dialing side, as this home's web server saw it; nil if this side has dialed.
    public let sourceAddress: IPAddress?

    private let handler: NIOLoopBound<LinkHandler>
    private let lastID = Atomic<UInt64>(0)

    /// Must be called on the event loop.
    init(_ handler: LinkHandler, on eventLoop: any EventLoop, credential: LinkCredential, sourceAddress: IPAddress?) {
        (self.credential, self.sourceAddress) = (credential, sourceAddress)
        self.handler = NIOLoopBound(handler, eventLoop: eventLoop)
    }

    /// See ``LinkSession/send(_:on:)``.
    public func send(_ message: [UInt8], on channel: LinkChannel) async throws(LinkError) {
        guard message.count <= LinkChannel.maxMessageSize else { throw .tooLarge }
        try await perform(on: channel) { $0.send(message, on: channel, id: $1, $2) }
    }

    /// See ``LinkSession/receive(on:)``.
    public func receive(on channel: LinkChannel) async throws(LinkError) -> [UInt8] {
        try await perform(on: channel) { $0.receive(on: channel, id: $1, $2) }
    }

    /// See ``LinkSession/close()``.
    public func close() { handler.eventLoop.execute { [handler] in handler.value.fail(LinkError.closed) } }

    /// Starts an operation on the event loop, and waits for it or for the task's cancellation.
    private func perform<Value: Sendable>(
        on channel: LinkChannel, _ start: @escaping @Sendable (LinkHandler, UInt64, EventLoopPromise<Value>) -> Void
    ) async throws(LinkError) -> Value {
        guard !Task.isCancelled else { throw .cancelled }
        let (handler, id) = (handler, lastID.add(1, ordering: .relaxed).newValue)
        let promise = handler.eventLoop.makePromise(of: Value.self)
        handler.eventLoop.execute { start(handler.value, id, promise) }
        do {
            return try await withTaskCancellationHandler {
                try await promise.futureResult.get()
            } onCancel: {
                handler.eventLoop.execute { handler.value.cancel(id, on: channel) }
            }
        } catch {
            throw error as? LinkError ?? .closed
        }
    }
}
