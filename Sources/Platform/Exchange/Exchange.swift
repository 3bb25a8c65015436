public import Logging
internal import NIOCore
public import Releases
internal import Synchronization
public import Wire

/// The peer-to-peer TLS service that carries releases, visit statistics and control requests, and tunnels connections to apps.
///
/// Both sides authenticate with a cluster key. Nodes that fetch the same release at the same time share the work: see
/// ``fetch(_:from:with:known:maxBytes:progress:)``.
public final class Exchange: Sendable {
    /// Settings that tests override.
    struct Settings: Sendable {
        /// The address to listen on; nil for all addresses.
        var address: IPAddress?
        /// How long to wait for bytes from a peer, whose disk may be slow.
        var readTimeout = TimeAmount.seconds(5)
        var connectionLimits = PeerAuthenticator.Limits()
        var fetching = FetchSettings()
    }

    /// Executes a peer's control request and returns the reply; nil for a request that it doesn't know.
    package typealias ControlHandler = @Sendable ([UInt8]) async -> [UInt8]?

    /// The maximum size of the reply to a control request.
    package static let maxControlReplyBytes = 2 << 20

    /// Long responses, from peers and for them.
    package let streams: PeerStreams
    private let port: UInt16
    private let localNode: @Sendable () -> NodeID
    private let settings: Settings
    let keys: @Sendable () -> SealingKeys
    private let store: ObjectStore
    private let logger: Logger
    private let visitStatistics: @Sendable () -> [UInt8]
    private let appPort: @Sendable (String) -> UInt16?
    private let arrivals = ArrivalNotifier()
    private let sentCounter = SentByteCounter()
    private let tunnels = PeerTunnelCounter()
    private let pool: ExchangeConnectionPool
    private let homeConnector = Mutex<HomeTunnelTarget.Connector?>(nil)
    private let siteAcceptor = Mutex<SiteTunnel.Acceptor?>(nil)
    private let controlHandler = Mutex<ControlHandler?>(nil)
    private let boundPort = Mutex<UInt16?>(nil)
    private let prefetches = Mutex([ReleaseID: Task<Void, Never>]())

    /// Creates an exchange for `store` on a TCP port; 0 lets the system choose one.
    ///
    /// `localNode` and `keys` are called at each use, so a dropped key stops working at once. Code that removes
    /// releases must use this same `store` value or a copy of it, because it tracks running fetches. `visitStatistics`
    /// provides the statistics that peers query. `appPort` returns the local port of an app that peers may tunnel to.
    public convenience init(
        port: UInt16, localNode: @escaping @Sendable () -> NodeID, keys: @escaping @Sendable () -> SealingKeys,
        store: ObjectStore, logger: Logger, visitStatistics: @escaping @Sendable () -> [UInt8] = { [] },
        appPort: @escaping @Sendable (String) -> UInt16? = { _ in nil }
    ) {
        self.init(
            port: port, localNode: localNode, keys: keys, store: store, logger: logger, settings: Settings(),
            visitStatistics: visitStatistics,
            appPort: appPort)
    }

    init(
        port: UInt16, localNode: @escaping @Sendable () -> NodeID, keys: @escaping @Sendable () -> SealingKeys,
        store: ObjectStore, logger: Logger, settings: Settings,
        visitStatistics: @escaping @Sendable () -> [UInt8] = { [] },
        appPort: @escaping @Sendable (String) -> UInt16? = { _ in nil }
    ) {
        self.port = port
        self.localNode = localNode
        self.keys = keys
        self.store = store
        self.logger = logger
        (self.settings, self.visitStatistics, self.appPort) = (settings, visitStatistics, appPort)
        pool = ExchangeConnectionPool(keys: keys, readTimeout: settings.readTimeout)
        streams = PeerStreams(pool: pool)
    }

    /// The bound port; nil while the exchange is not listening.
    public var listeningPort: UInt16? { boundPort.withLock { $0 } }

    /// The number of object bytes sent to peers.
    public var sentBytes: UInt64 { sentCounter.value }

    /// Returns the number of tunnels from peers to a local app, or to all apps for nil. Peers keep no idle tunnel to an
    /// instance that is out of service.
    public func tunnelCount(to app: String? = nil) -> Int { tunnels.count(to: app) }

    /// Lets peers open tunnels to apps in linked homes. Call it before ``run()``.
    package func setHomeConnector(_ connector: @escaping HomeTunnelTarget.Connector) {
        homeConnector.withLock { $0 = connector }
    }

    /// Lets peers open tunnels to the web server. Call it before ``run()``.
    package func setSiteAcceptor(_ acceptor: @escaping SiteTunnel.Acceptor) { siteAcceptor.withLock { $0 = acceptor } }

    /// Lets peers send control requests. Call it before ``run()``.
    package func setControlHandler(_ handler: @escaping ControlHandler) { controlHandler.withLock { $0 = handler } }

    /// Listens and serves peers until the task is cancelled. Throws a ``ListenError`` if the port can't be bound.
    public func run() async throws {
        let (accepted, continuation) = AsyncStream.makeStream(of: PeerConnection.self)
        let authenticator = PeerAuthenticator(
            settings.connectionLimits, keys: keys, accepted: continuation, appPort: appPort, tunnels: tunnels,
            homeConnector: homeConnector.withLock { $0 }, siteAcceptor: siteAcceptor.withLock { $0 })
        let socket = try await ExchangeListener.open(settings.address, port: port, to: authenticator)
        boundPort.withLock { $0 = socket.localAddress?.port.flatMap(UInt16.init(exactly:)) }
        let server = ExchangeServer(
            store: store, keys: keys, arrivals: arrivals, sentCounter: sentCounter, visitStatistics: visitStatistics,
            controlHandler: controlHandler.withLock { $0 }, streams: streams)
        await withDiscardingTaskGroup { group in
            for await connection in accepted { group.addTask { await server.serve(connection) } }
            group.cancelAll()
        }
        boundPort.withLock { $0 = nil }
        try? await socket.close()
        authenticator.closeAll()
    }

    /// Fetches a peer's visit statistics; nil if the peer is unreachable or its version has none.
    public func fetchVisitStatistics(from peer: Peer) async -> [UInt8]? {
        guard var connection = try? await pool.checkOut(to: peer.address) else { return nil }
        do {
            let visits = try await connection.fetchVisitStatistics()
            pool.checkIn(connection)
            return visits
        } catch {
            connection.stream.close()
            return nil
        }
    }

    /// Sends a request to a peer's control handler and returns the reply. `timeout` limits each wait for bytes.
    package func sendControlRequest(_ request: [UInt8], to peer: Peer, timeout: Duration)
        async throws(ControlCallError) -> [UInt8]
    {
        guard request.count <= Frames.maxRequestBytes else { throw .requestTooLarge }
        guard var connection = try? await pool.checkOut(to: peer.address) else { throw .unreachable }
        let reply: [UInt8]?
        do {
            reply = try await connection.sendControlRequest(request, timeout: TimeAmount(timeout))
        } catch {
            connection.stream.close()
            throw .unreachable
        }
        pool.checkIn(connection)
        guard let reply else { throw .unsupported }
        return reply
    }

    /// Fetches a release durably into the store and returns its manifest.
    ///
    /// `sources` have the complete release. `receivers` are the other nodes fetching it: each takes a share from the
    /// sources and gets the rest from the others. `known` are local releases, most similar first, so that only a
    /// manifest diff is transferred. If more than `maxBytes` are missing, the fetch fails as if the disk were full.
    ///
    /// A release that is already stored costs one check per file. Objects received before a cancellation or a failure
    /// stay in the store, unless the store itself failed.
    public func fetch(
        _ release: ReleaseID, from sources: [Peer], with receivers: [Peer], known: [ReleaseID],
        maxBytes: UInt64 = .max, progress: @escaping @Sendable (FetchProgress) -> Void
    ) async throws(FetchError) -> Manifest {
        // A prefetch's partial objects only pass to this fetch once the prefetch has ended.
        let prefetch = prefetches.withLock { $0[release] }
        prefetch?.cancel()
        await prefetch?.value
        return try await downloader.fetch(
            release, localNode: localNode(), from: sources, with: receivers, known: known, maxBytes: maxBytes,
            progress: progress)
    }

    /// Copies what `peers` have so far of a release that they are receiving, so that a later transfer resumes from there.
    ///
    /// With `repeats`, it goes on asking until the task is cancelled, the store fails, or a fetch or another prefetch of
    /// the release starts. Larger objects are copied in parts of `chunkBytes`.
    public func prefetch(
        _ release: ReleaseID, chunkBytes: UInt32, repeats: Bool,
        from peers: @escaping @Sendable () -> [Wire.SocketAddress]
    ) async {
        let prefetcher = ReleasePrefetcher(
            release: release, chunkBytes: chunkBytes, downloader: downloader, peers: peers)
        let (previous, task) = prefetches.withLock { prefetches in
            let previous = prefetches[release]
            let task = Task {
                await previous?.value
                await prefetcher.run(repeats: repeats)
            }
            prefetches[release] = task
            return (previous, task)
        }
        previous?.cancel()
        await withTaskCancellationHandler(operation: { await task.value }, onCancel: { task.cancel() })
        prefetches.withLock { if $0[release] == task { $0[release] = nil } }
    }

    private var downloader: ReleaseDownloader {
        ReleaseDownloader(pool: pool, store: store, arrivals: arrivals, logger: logger, settings: settings.fetching)
    }
}
