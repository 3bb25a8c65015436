internal import FeatureKit
internal import HomeLink
internal import HomeRecords
internal import Homes
internal import ReverseProxy
internal import Synchronization

/// Carries the requests for apps whose `backup` names another home, in both directions.
///
/// A node opens a tunnel to the worker, which continues it as a stream on the link. The other home's worker hands the
/// stream to its web server.
final class UpstreamJob: LinkUser {
    private let host: any LinkHosting
    private let proxy: AppRegistry
    /// The streams of each link that is up.
    private let multiplexers = Mutex<[HomeID: StreamMultiplexer]>([:])
    private let limit = StreamLimit()

    init(_ context: any FeatureContext) {
        (host, proxy) = (context.linkHost, context.apps.registry)
        guard let exchange = host.exchange else { return }
        StreamGateway.install(in: exchange) { [weak self] name in
            guard let self, let home = host.homeLinks.linked?.other(named: name) else { return nil }
            return multiplexers.withLock { $0[home.id] }
        }
    }

    var stopStage: StopStage { .afterNode }

    /// Tells the proxy this home's name whenever it changes.
    func run() async {
        for await stored in host.homeLinks.stored.values() { proxy.setHomeName(stored.linked?.own.name) }
    }

    /// Runs the streams of one link until it ends.
    func run(_ session: any LinkSession, with home: Home) async {
        // A request can change an app's data, and the app believes the client address in it.
        let server = StreamMultiplexer.Server(
            accepts: { [proxy] in !home.followsOnly && proxy.canServeOtherHomes($0) },
            serve: host.serveLinkedHome)
        let multiplexer = StreamMultiplexer(server: server, limit: limit) {
            try? await session.send($0, on: .upstreams)
        }
        multiplexers.withLock { $0[home.id] = multiplexer }
        await multiplexer.run { try? await session.receive(on: .upstreams) }
        multiplexers.withLock { $0[home.id] = nil }
    }
}
