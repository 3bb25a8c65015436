internal import Glibc
internal import Synchronization

/// The body of an upload, for a thread that may block: the read end of a pipe that the connection writes to.
///
/// End of file doesn't imply that the whole body arrived; check ``isComplete``.
public final class UploadBody: Sendable {
    typealias ResponseHandler = @Sendable (UploadResponse) -> Void

    private struct State {
        var isComplete = false
        /// Nil once the client has been answered or has disconnected.
        var respond: ResponseHandler?
    }

    private let state: Mutex<State>

    /// The file descriptor to read the body from, closed on deinit.
    public let descriptor: Int32

    /// Takes ownership of the descriptor. `respond` may be called on any thread.
    init(descriptor: Int32, respond: @escaping ResponseHandler) {
        self.descriptor = descriptor
        state = Mutex(State(respond: respond))
    }

    deinit { Glibc.close(descriptor) }

    /// Whether the client is still waiting for a response.
    public var isAwaitingResponse: Bool { state.withLock { $0.respond != nil } }

    /// Whether the whole body has arrived at this node.
    public var isComplete: Bool { state.withLock { $0.isComplete } }

    /// Sends the response to the client. Only the first call has an effect.
    public func reply(_ response: UploadResponse) {
        // Call under the lock, because the client's event loop may shut down once the client is marked as gone.
        state.withLock { state in
            state.respond?(response)
            state.respond = nil
        }
    }

    /// Records that the whole body has arrived.
    func markComplete() { state.withLock { $0.isComplete = true } }

    /// Records that the client is gone, so that no response is sent.
    func cancel() { state.withLock { $0.respond = nil } }
}
