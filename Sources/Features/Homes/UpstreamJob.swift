internal import Exchange
internal import FeatureKit
internal import HomeLink
internal import Homes
internal import ReverseProxy
internal import ServiceLifecycle
internal import Synchronization

/// Carries the requests for apps whose `backup` names another home, in both directions.
///
/// A node opens a tunnel to the worker, which continues it as a stream on the link. The other home's worker hands the
/// stream to its web server.
final class HomeBackups: Service {
    private let apps: AppRegistry
    private let links: HomeLinks
    /// The streams of each link that is up.
    private let multiplexers = Mutex<[HomeID: StreamMultiplexer]>([:])
    private let limit = StreamLimit()

    /// Connects the proxy, the exchange and the links. `serve` passes a connected socket to the web server.
    init(apps: AppRegistry, exchange: Exchange, daemonState: DaemonState, serve: @escaping @Sendable (Int32) -> Bool) {
        (self.apps, links) = (apps, daemonState.homeLinks)
        StreamGateway.install(in: exchange) { [weak self] name in
            guard let self, let home = links.homes?.other(named: name) else { return nil }
            return multiplexers.withLock { $0[home.id] }
        }
        links.onSession { [weak self] home, session in
            // A request can change an app's data, and the app believes the client address in it.
            let server = StreamMultiplexer.Server(
                accepts: { !home.followsOnly && apps.canServeOtherHomes($0) }, serve: serve)
            await self?.relay(to: home, over: session, server)
        }
    }

    /// Tells the proxy this home's name whenever it changes.
    func run() async {
        await cancelWhenGracefulShutdown { [self] in
            for await stored in links.stored.values() {
                apps.setHomeName(stored.linked?.own.name)
            }
        }
    }

    /// Runs the streams of one link until it ends.
    private func relay(to home: Home, over session: any LinkSession, _ server: StreamMultiplexer.Server) async {
        let multiplexer = StreamMultiplexer(server: server, limit: limit) { try? await session.send($0, on: .backup) }
        multiplexers.withLock { $0[home.id] = multiplexer }
        await multiplexer.run { try? await session.receive(on: .backup) }
        multiplexers.withLock { $0[home.id] = nil }
    }
}
