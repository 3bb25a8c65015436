internal import Homes
internal import Synchronization
internal import Wire

/// Requests for manifests and objects on one link, in both directions. Many may be in flight at once.
public final class ObjectChannel: Sendable {
    private struct State {
        var lastID: UInt32 = 0
        var waiting: [UInt32: AsyncStream<ObjectMessage.Response>.Continuation] = [:]
        var isClosed = false
    }

    private let session: any LinkSession
    private let state = Mutex(State())

    /// The maximum number of the other home's requests that may wait. It gets no response to further ones.
    private static let maxQueuedRequests = 256
    /// How long a response may take. The link notices much sooner that the other home is gone.
    private static let timeout = Duration.seconds(120)

    /// Creates the channel of a link.
    public init(_ session: any LinkSession) { self.session = session }

    /// Receives responses and answers requests, until the link ends or the task is cancelled.
    public func run(answeringWith server: ObjectServer) async {
        // Responses are sent by a task of their own. Otherwise two homes that both send could wait for each other.
        let (requests, queue) = AsyncStream.makeStream(
            of: (UInt32, ObjectMessage.Request).self, bufferingPolicy: .bufferingOldest(Self.maxQueuedRequests))
        await withDiscardingTaskGroup { group in
            group.addTask { [session] in
                for await (id, request) in requests {
                    let response = ObjectMessage.response(id, await server.response(to: request))
                    try? await session.send(response.encoded, on: .objects)
                }
            }
            while let bytes = try? await session.receive(on: .objects) {
                do throws(DecodeError) {
                    switch try ObjectMessage.decode(bytes) {
                    case .request(let id, let request): queue.yield((id, request))
                    case .response(let id, let response): state.withLock { $0.waiting[id] }?.yield(response)
                    case nil: continue
                    }
                } catch {
                    session.close()
                }
            }
            group.cancelAll()
        }
        let waiting = state.withLock { state in
            state.isClosed = true
            return state.waiting.values
        }
        for continuation in waiting { continuation.finish() }
    }

    /// Sends a request and returns its response.
    func send(_ request: ObjectMessage.Request) async throws(LinkError) -> ObjectMessage.Response {
        let (responses, continuation) = AsyncStream.makeStream(
            of: ObjectMessage.Response.self, bufferingPolicy: .bufferingOldest(1))
        let id: UInt32? = state.withLock { state in
            guard !state.isClosed else { return nil }
            state.lastID &+= 1
            state.waiting[state.lastID] = continuation
            return state.lastID
        }
        guard let id else { throw .closed }
        defer { _ = state.withLock { $0.waiting.removeValue(forKey: id) } }
        return try await LinkError.withTimeout(Self.timeout) { [session] in
            try await session.send(ObjectMessage.request(id, request).encoded, on: .objects)
            for await response in responses { return response }
            throw LinkError.closed
        }
    }
}
