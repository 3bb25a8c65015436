public import HomeRecords
internal import Homes
internal import Synchronization

/// Requests and responses in both directions, on a link's `requests` channel.
public final class LinkRequests: Sendable {
    /// Returns the response to a request for `home`. A ``LinkError/closed`` means that the home can't be reached.
    public typealias Handler =
        @Sendable (_ kind: LinkRequestKind, _ home: HomeID, _ body: [UInt8]) async throws -> [UInt8]

    private struct State {
        /// Nil once the link has ended.
        var waiting: [UInt32: AsyncStream<RequestMessage.Content>.Continuation]? = [:]
        var lastID: UInt32 = 0
    }

    /// The maximum number of the peer's requests that are handled at once. Further ones are refused.
    private static let maxConcurrentRequests = 16

    private let session: any LinkSession
    private let state = Mutex(State())
    private let handledCount = Atomic(0)

    /// Creates the requests of a link. Nothing arrives until ``run(_:)`` is called.
    public init(_ session: any LinkSession) { self.session = session }

    /// Sends a request, and waits for its response, the end of the link, or the task's cancellation.
    public func request(_ kind: LinkRequestKind, _ body: [UInt8], to home: HomeID) async throws(LinkError) -> [UInt8] {
        let (replies, continuation) = AsyncStream.makeStream(of: RequestMessage.Content.self)
        let id = state.withLock { state -> UInt32? in
            state.lastID &+= 1
            state.waiting?[state.lastID] = continuation
            return state.waiting == nil ? nil : state.lastID
        }
        guard let id else { throw .closed }
        defer { _ = state.withLock { $0.waiting?.removeValue(forKey: id) } }
        try await session.send(RequestMessage(id: id, .request(kind, home: home, body: body)).encoded, on: .requests)
        for await reply in replies {
            if case .response(let body) = reply { return body }
            throw reply == .unreachable ? .closed : .refused
        }
        throw Task.isCancelled ? .cancelled : .closed
    }

    /// Receives responses and answers requests, until the link ends or the task is cancelled.
    public func run(_ handler: @escaping Handler) async {
        await withDiscardingTaskGroup { group in
            while let bytes = try? await session.receive(on: .requests) {
                guard let message = try? RequestMessage(decoding: bytes) else { continue }
                guard case .request(let kind, let home, let body) = message.content else {
                    state.withLock { $0.waiting?.removeValue(forKey: message.id) }?.yield(message.content)
                    continue
                }
                guard handledCount.load(ordering: .relaxed) < Self.maxConcurrentRequests else {
                    await reply(.refused, to: message.id)
                    continue
                }
                handledCount.add(1, ordering: .relaxed)
                group.addTask {
                    defer { self.handledCount.subtract(1, ordering: .relaxed) }
                    do {
                        await self.reply(.response(try await handler(kind, home, body)), to: message.id)
                    } catch {
                        await self.reply(error as? LinkError == .closed ? .unreachable : .refused, to: message.id)
                    }
                }
            }
            group.cancelAll()
            let waiting = state.withLock { $0.waiting.take() }
            for continuation in (waiting ?? [:]).values { continuation.finish() }
        }
    }

    private func reply(_ content: RequestMessage.Content, to id: UInt32) async {
        var bytes = RequestMessage(id: id, content).encoded
        if bytes.count > LinkChannel.maxMessageSize { bytes = RequestMessage(id: id, .refused).encoded }
        try? await session.send(bytes, on: .requests)
    }
}
