internal import Glibc
internal import Synchronization

/// What a client sends, for a thread that may wait: the other end of a pipe into which the connection writes.
///
/// That its end can be read does not mean that all has come: see ``isComplete``.
public final class UploadBody: Sendable {
    typealias ResponseHandler = @Sendable (UploadResponse) -> Void

    private struct State {
        var isComplete = false
        /// Nil when the client has had its answer, or is gone.
        var respond: ResponseHandler?
    }

    private let state: Mutex<State>

    /// To be read from. It is closed at the end of this object's life.
    public let descriptor: Int32

    /// Takes the descriptor over. `respond` may be called on any thread.
    init(descriptor: Int32, respond: @escaping ResponseHandler) {
        self.descriptor = descriptor
        state = Mutex(State(respond: respond))
    }

    deinit { Glibc.close(descriptor) }

    /// Whether the client is still there.
    public var isAwaitingResponse: Bool { state.withLock { $0.respond != nil } }

    /// Whether all that the client wanted to send has come to this node.
    public var isComplete: Bool { state.withLock { $0.isComplete } }

    /// Tells the client what became of it. Only the first answer counts.
    public func reply(_ answer: UploadResponse) {
        // Under the lock: once the client is known to be gone, its event loop may be, too.
        state.withLock { state in
            state.respond?(answer)
            state.respond = nil
        }
    }

    /// All has come.
    func markComplete() { state.withLock { $0.isComplete = true } }

    /// The client is gone.
    func cancel() { state.withLock { $0.respond = nil } }
}
