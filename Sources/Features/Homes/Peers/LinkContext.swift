internal import FeatureKit
internal import HomeLink
internal import HomeRecords
internal import Homes
internal import Logging
internal import Synchronization
internal import Wire

/// A job that has channels of its own on each link.
protocol LinkUser: Job {
    /// Uses a link, in a task that is cancelled when the link ends. The call for the home's previous link has returned.
    func run(_ session: any LinkSession, with home: Home) async
}

/// What the parts of `LinkJob` share.
final class LinkContext: Sendable {
    let daemon: any FeatureContext
    let links: HomeLinks
    let store: HomeStore
    let users: [any LinkUser]
    /// The requests of this node's links.
    let open = Mutex([HomeID: LinkRequests]())
    /// How this node's last exchange with an inviter has failed.
    let joinProblem = LatestValue<HomeProblem?>(nil)
    /// When this node saw each home's link go up or down, by the record's ID. For `status` without a clock.
    let linkChanges = Mutex([String: (isReachable: Bool, at: Instant)]())

    init(_ daemon: any FeatureContext, users: [any LinkUser]) {
        (self.daemon, links, store, self.users) = (daemon, daemon.linkHost.homeLinks, HomeStore(daemon), users)
    }

    var view: NodeView { daemon.node.view }
    var logger: Logger { daemon.logger }

    /// Sends a request over a link of this node.
    func forward(_ kind: LinkRequestKind, _ body: [UInt8], to home: HomeID) async throws(LinkError) -> [UInt8] {
        guard let requests = open.withLock({ $0[home] }) else { throw .closed }
        return try await requests.request(kind, body, to: home)
    }

    /// Returns the builder for the status of the homes in `stored`.
    func status(of stored: StoredHomes, _ view: NodeView, at now: Instant) -> HomeStatusBuilder {
        HomeStatusBuilder(
            stored: stored, view: view, linkChanges: linkChanges.withLock { $0.mapValues(\.at) }, now: now)
    }
}
