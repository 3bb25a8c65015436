internal import Exchange
internal import Glibc
internal import NIOCore
internal import Synchronization

/// The byte streams to and from the apps of one linked home, for as long as one session of the link lasts.
public final class StreamMultiplexer: Sendable {
    /// How this home serves the streams that the other one opens.
    public struct Server: Sendable {
        let accepts: @Sendable (_ app: String) -> Bool
        let serve: @Sendable (_ socket: Int32) -> Bool

        /// `accepts` says whether an app can be served now. `serve` takes over a connected socket, or returns false.
        public init(
            accepts: @escaping @Sendable (_ app: String) -> Bool, serve: @escaping @Sendable (_ socket: Int32) -> Bool
        ) {
            (self.accepts, self.serve) = (accepts, serve)
        }
    }

    /// Receives the socket of a new stream, which it must close, or the reason why there is none.
    typealias Completion = @Sendable (Result<Int32, PeerTunnelError>) -> Void

    /// The max number of streams that each home may have open, within the ``StreamLimit`` of all homes.
    static let maxStreams = 256

    private struct Key: Hashable {
        let number: UInt32
        /// Whether this home has opened the stream.
        let isOwn: Bool
    }

    private struct State {
        var streams: [Key: LinkStream] = [:]
        var nextNumber: UInt32 = 0
    }

    private let state = Mutex(State())
    private let server: Server
    private let limit: StreamLimit
    private let connectTimeout: Duration
    private let send: @Sendable ([UInt8]) async -> Void
    /// The work of each new stream, which ``run(receiving:)`` executes.
    private let jobs = AsyncStream.makeStream(of: (@Sendable () async -> Void).self)

    /// Creates a multiplexer. `send` sends one frame, in order, and waits while the link is congested.
    public convenience init(server: Server, limit: StreamLimit, send: @escaping @Sendable ([UInt8]) async -> Void) {
        let timeout = Duration.nanoseconds(HomeTunnelTarget.connectTimeout.nanoseconds)
        self.init(server: server, limit: limit, connectTimeout: timeout, send: send)
    }

    init(
        server: Server, limit: StreamLimit, connectTimeout: Duration, send: @escaping @Sendable ([UInt8]) async -> Void
    ) {
        (self.server, self.limit, self.connectTimeout, self.send) = (server, limit, connectTimeout, send)
    }

    /// Handles the frames that `nextFrame` returns. When it returns nil, all streams end.
    public func run(receiving nextFrame: @escaping @Sendable () async -> [UInt8]?) async {
        await withDiscardingTaskGroup { group in
            group.addTask {
                // After a cancellation, the queued jobs still run, and so complete their callers.
                await withDiscardingTaskGroup { streams in
                    for await job in self.jobs.stream { streams.addTask { await job() } }
                }
            }
            while let frame = await nextFrame() { await receive(frame) }
            jobs.continuation.finish()
            group.cancelAll()
        }
    }

    /// Handles a frame from the other home. Waits only to refuse a stream beyond the limit.
    private func receive(_ bytes: [UInt8]) async {
        guard let frame = try? StreamFrame(decoding: bytes) else { return }
        let key = Key(number: frame.number, isOwn: !frame.isFromOpener)
        if let stream = state.withLock({ $0.streams[key] }) { return stream.receive(frame.content) }
        guard case .open(let app) = frame.content, !key.isOwn else { return }
        guard !start(key, { await self.serve($0, to: app) }) else { return }
        await send(StreamFrame(number: key.number, isFromOpener: false, .close).encoded)
    }

    /// Opens a stream to an app in the other home.
    func open(to app: String, _ completion: @escaping Completion) {
        let number = state.withLock { state in
            state.nextNumber &+= 1
            return state.nextNumber
        }
        let isStarted = start(Key(number: number, isOwn: true)) { await self.connect($0, to: app, completion) }
        if !isStarted { completion(.failure(.timedOut)) }
    }

    /// Runs `body` with a new stream, then closes the stream. Returns false at the limit, or after the session.
    private func start(_ key: Key, _ body: @escaping @Sendable (LinkStream) async -> Void) -> Bool {
        let stream = LinkStream { [send] in
            await send(StreamFrame(number: key.number, isFromOpener: key.isOwn, $0).encoded)
        }
        let isAdmitted = state.withLock { state in
            let count = state.streams.keys.count { $0.isOwn == key.isOwn }
            guard count < Self.maxStreams, limit.acquire() else { return false }
            state.streams[key] = stream
            return true
        }
        guard isAdmitted else { return false }
        let result = jobs.continuation.yield {
            await body(stream)
            await stream.send(.close)
            self.remove(key)
        }
        if case .enqueued = result { return true }
        remove(key)
        return false
    }

    private func remove(_ key: Key) {
        state.withLock { $0.streams[key] = nil }
        limit.release()
    }

    private func serve(_ stream: LinkStream, to app: String) async {
        guard server.accepts(app), let pair = try? await SocketPair.open() else { return }
        if server.serve(pair.descriptor) { await stream.send(.accept) } else { Glibc.close(pair.descriptor) }
        await stream.relay(pair.relayed)
    }

    private func connect(_ stream: LinkStream, to app: String, _ completion: Completion) async {
        await stream.send(.open(app: app))
        let isAccepted = await withTaskGroup(of: Bool?.self) { group -> Bool? in
            group.addTask { await stream.waitUntilAnswered() }
            group.addTask {
                try? await Task.sleep(for: self.connectTimeout)
                return nil
            }
            defer { group.cancelAll() }
            return await group.next().flatMap { $0 }
        }
        guard isAccepted == true else { return completion(.failure(isAccepted == nil ? .timedOut : .refused)) }
        guard let pair = try? await SocketPair.open() else { return completion(.failure(.unreachable)) }
        completion(.success(pair.descriptor))
        await stream.relay(pair.relayed)
    }
}
