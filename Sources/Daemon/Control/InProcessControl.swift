internal import ControlAPI
internal import FeatureKit
internal import Synchronization

/// Lets code in the daemon send a request along the same path as a client of the control socket.
final class InProcessControl: OperationClient {
    /// A request, with the callback for its reply.
    struct Call: Sendable {
        let request: any ControlOperation
        let caller: Caller
        let respond: Respond
    }

    /// A closure directly in a `Mutex` gains two reabstraction thunks with each `withLock`, until the stack overflows.
    private struct Handler {
        let submit: @Sendable (Call) -> Void
    }

    private let handler = Mutex<Handler?>(nil)
    private let jobOperations = Mutex<[any ControlOperation.Type]>([])

    /// All operations of this daemon.
    var operations: [any ControlOperation.Type] { OperationRouter.routes.map(\.type) + jobOperations.withLock { $0 } }

    /// Adds the operations that jobs handle. Call it before the services start.
    func register(_ operations: [any ControlOperation.Type]) { jobOperations.withLock { $0 += operations } }

    /// Sets the function that takes the calls, which must not block. It gets no call after it has been replaced.
    func setHandler(_ handler: (@Sendable (Call) -> Void)?) { self.handler.withLock { $0 = handler.map(Handler.init) } }

    /// Executes a request with the rights of a caller. Cancellation ends the wait, but not the request.
    func execute(_ request: any ControlOperation, as caller: Caller) async -> ControlReply {
        let (replies, continuation) = AsyncStream.makeStream(of: ControlReply.self)
        let call = Call(request: request, caller: caller) { continuation.yield($0) }
        handler.withLock { handler in
            if let handler { handler.submit(call) } else { call.respond(.unavailable) }
        }
        for await reply in replies { return reply }
        return .unavailable
    }

    /// Executes the request line of a peer or a home. Returns nil if it is invalid, unknown or not allowed.
    func respond(to bytes: [UInt8], from caller: Caller) async -> ControlReply? {
        guard let request = try? OperationParser(operations).parse(String(decoding: bytes, as: UTF8.self)),
            request.refusal(of: caller) == nil
        else { return nil }
        return await execute(request, as: caller)
    }
}
