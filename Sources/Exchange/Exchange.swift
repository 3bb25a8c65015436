public import Logging
internal import NIOCore
public import Releases
internal import Synchronization
public import Wire

/// Gives releases to other nodes of the cluster, and gets them from others, over TLS.
///
/// Both sides prove that they have a key of the cluster. Nodes that fetch the same release at the same time share the work: see
/// ``fetch(_:from:with:known:atMost:progress:)``.
public final class Exchange: Sendable {
    /// What tests need otherwise than nodes do.
    struct Settings: Sendable {
        /// Where to listen; nil: everywhere.
        var address: IPAddress?
        var connectionLimits = PeerAuthenticator.Limits()
        var fetching = FetchSettings()
    }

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
    private let tunnels = TunnelCounter()
    private let pool: ExchangeConnectionPool
    private let boundPort = Mutex<UInt16?>(nil)

    /// An exchange of this store on a TCP port; 0 lets the system choose one.
    ///
    /// `own` and `keys` are asked whenever they are needed: a key that was dropped gets nobody in. Whoever else removes releases
    /// from the store must do it with this very value of it, or with a copy: it knows what is being fetched. `visits` is what it
    /// tells other nodes of its visitors. `apps` gives the port of an app on this node, to which other nodes may lead theirs.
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
        pool = ExchangeConnectionPool(keys: keys)
    }

    /// The port that it listens on; nil while it does not.
    public var listeningPort: UInt16? { boundPort.withLock { $0 } }

    /// How many bytes of files it has sent to other nodes.
    public var sentBytes: UInt64 { sentCounter.value }

    /// How many connections other nodes have to an app on this one, or to any. To a copy that rests, they keep none that is idle.
    public func tunnelCount(to app: String? = nil) -> Int { tunnels.count(to: app) }

    /// Listens and answers other nodes until the task is cancelled. Throws a ``ListenError`` when the port can't be had.
    public func run() async throws {
        let (accepted, continuation) = AsyncStream.makeStream(of: PeerConnection.self)
        let authenticator = PeerAuthenticator(
            settings.connectionLimits, keys: keys, accepted: continuation, appPort: appPort, tunnels: tunnels)
        let socket = try await ExchangeListener.open(settings.address, port: port, to: authenticator)
        boundPort.withLock { $0 = socket.localAddress?.port.flatMap(UInt16.init(exactly:)) }
        let server = ExchangeServer(
            store: store, keys: keys, arrivals: arrivals, sentCounter: sentCounter, visitStatistics: visitStatistics)
        await withDiscardingTaskGroup { group in
            for await connection in accepted { group.addTask { await server.serve(connection) } }
            group.cancelAll()
        }
        boundPort.withLock { $0 = nil }
        try? await socket.close()
        authenticator.closeAll()
    }

    /// What another node tells of its visitors; nil if it can't be reached, or is of a version that tells nothing.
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

    /// Brings everything of a release into the store, durably, and gives its manifest. A release that is there whole already
    /// costs a look at each of its files.
    ///
    /// `sources` have all of it. `receivers` are fetching it too (this node is not among them): each takes a share from the
    /// sources and gets the rest from the others. `known` are releases that this node has, the most similar ones first, so that
    /// only the difference of the list of files travels. If more than `limit` bytes are missing, it fails as if the disk were full.
    /// What has come when it fails or is cancelled stays in the store.
    public func fetch(
        _ release: ReleaseID, from sources: [Peer], with receivers: [Peer], known: [ReleaseID],
        atMost limit: UInt64 = .max, progress: @escaping @Sendable (FetchProgress) -> Void
    ) async throws(FetchError) -> Manifest {
        let downloader = ReleaseDownloader(
            pool: pool, store: store, arrivals: arrivals, logger: logger, settings: settings.fetching)
        return try await downloader.fetch(
            release, localNode: localNode(), from: sources, with: receivers, known: known, atMost: limit,
            progress: progress)
    }
}
