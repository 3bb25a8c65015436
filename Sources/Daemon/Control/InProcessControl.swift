internal import ControlAPI
internal import Synchronization

/// Lets code in the daemon send a request along the same path as a client of the control socket.
final class InProcessControl: Sendable {
    /// A request, with the callback for its reply.
    struct Call: Sendable {
        let request: ControlRequest
        /// The user whose rights apply; see `RootOnlyRule`.
        let userID: UInt32?
        let respond: @Sendable (ControlReply) -> Void
    }

    /// A closure directly in a `Mutex` gains two reabstraction thunks with each `withLock`, until the stack overflows.
    private struct Handler {
        let submit: @Sendable (Call) -> Void
    }

    /// The reply while `ControlSocketHandler` isn't running.
    static let unavailable = ControlReply.failure("this node is starting or stopping. Try again, or ask another one")

    private let handler = Mutex<Handler?>(nil)

    /// Sets the function that takes the calls, which must not block. It gets no call after it has been replaced.
    func setHandler(_ handler: (@Sendable (Call) -> Void)?) { self.handler.withLock { $0 = handler.map(Handler.init) } }

    /// Executes a request with the rights of a user. Cancellation ends the wait, but not the request.
    func execute(_ request: ControlRequest, userID: UInt32?) async -> ControlReply {
        let (replies, continuation) = AsyncStream.makeStream(of: ControlReply.self)
        let call = Call(request: request, userID: userID) { continuation.yield($0) }
        handler.withLock { handler in
            if let handler { handler.submit(call) } else { call.respond(Self.unavailable) }
        }
        for await reply in replies { return reply }
        return Self.unavailable
    }
}
