internal import ClusterState
internal import HomeLink
internal import Homes
internal import Synchronization
internal import Wire

/// The linked homes and the links to them, for the other services. Only the worker has links.
///
/// Register handlers before the services start.
final class HomeLinks: Sendable {
    /// Uses a link. It runs in a task of its own, which is cancelled when the link ends.
    typealias SessionHandler = @Sendable (_ home: Home, _ session: any LinkSession) async -> Void
    /// Returns the response to a request. The home may be follow-only.
    typealias RequestHandler = @Sendable (_ home: Home, _ body: [UInt8]) async -> [UInt8]
    /// Sends a request and returns its response.
    typealias RequestSender = @Sendable (LinkRequestKind, [UInt8], HomeID) async throws -> [UInt8]

    /// What the other services have registered.
    struct Handlers: Sendable {
        var sessions: [SessionHandler] = []
        var requests: [LinkRequestKind: RequestHandler] = [:]
        /// Set by the link service while there are homes.
        var sender: RequestSender?
    }

    /// The identity, the list of homes and the invitations. It is the same on all nodes.
    let stored = LatestValue(StoredHomes())
    /// The homes to which this node has a link.
    let connected = LatestValue(Set<HomeID>())
    /// This home's public addresses, if a service has looked them up. The worker tells them to the other homes.
    let publicAddresses = LatestValue([IPAddress]())
    /// The public addresses that each home last reported. Only set on the worker, and kept while the link is down.
    let reportedAddresses = LatestValue([HomeID: [IPAddress]]())
    /// The address from which each connected home has dialled this one directly. Only set on the worker.
    let peerAddresses = LatestValue([HomeID: IPAddress]())
    let handlers = Mutex(Handlers())

    /// This home and the others; nil until a command has named this home.
    var homes: LinkedHomes? { stored.value.linked }

    /// Reads the homes from the settings that are now in force.
    func apply(_ store: SettingsStore) { stored.publish(StoredHomes(store.values)) }

    /// Calls `handler` for each link that comes up. The handlers of a home's previous link have returned by then.
    func onSession(_ handler: @escaping SessionHandler) { handlers.withLock { $0.sessions.append(handler) } }

    /// Answers the requests of one kind.
    func onRequest(_ kind: LinkRequestKind, _ handler: @escaping RequestHandler) {
        handlers.withLock { $0.requests[kind] = handler }
    }

    /// Sends a request to another home and returns its response. Works on every node: the worker forwards it.
    func request(_ kind: LinkRequestKind, _ body: [UInt8], to home: HomeID, timeout: Duration = .seconds(15))
        async throws(LinkError) -> [UInt8]
    {
        guard let sender = handlers.withLock({ $0.sender }) else { throw .closed }
        return try await LinkError.withTimeout(timeout) { try await sender(kind, body, home) }
    }
}
