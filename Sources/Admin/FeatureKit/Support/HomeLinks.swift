internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import HomeLink
internal import Homes
internal import LinuxPlatform
internal import Synchronization
internal import Wire

/// The linked homes and the links to them, for the other services. Only the worker has links.
///
/// Register handlers before the services start.
final class HomeLinks: HomeAccess, HomeMessaging {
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
        /// The requests of this node's links.
        var open: [HomeID: LinkRequests] = [:]
        /// Passes a request to the worker. Set while there are homes.
        var sender: RequestSender?
    }

    /// A request of `bramble home`, with the callback for its reply.
    struct Command: Sendable {
        let request: HomeRequest
        let respond: @Sendable (ControlReply) -> Void
    }

    /// The identity, the list of homes and the invitations. It is the same on all nodes.
    let stored = LatestValue(StoredHomes())
    /// Whether this home has joined others, and doesn't serve their sites yet. It doesn't count as working then.
    let awaitsFirstCopy = LatestValue(false)
    /// The homes to which this node has a link.
    let connected = LatestValue(Set<HomeID>())
    /// The connected homes whose latest sites and private paths this home has. Only set on the worker.
    let caughtUp = LatestValue(Set<HomeID>())
    /// The public addresses that each home last reported. Only set on the worker, and kept while the link is down.
    let reportedAddresses = LatestValue([HomeID: [IPAddress]]())
    /// The address from which each connected home has dialed this one, or that of an untrusted proxy. Only set on the worker.
    let peerAddresses = LatestValue([HomeID: IPAddress]())
    /// How this node's last exchange with an inviter has failed.
    let joinProblem = LatestValue<HomeProblem?>(nil)
    /// The commands from the control socket, for `HomeLinkService`.
    let commands = AsyncStream.makeStream(of: Command.self)
    let handlers = Mutex(Handlers())
    private let invitationAges = Mutex(InvitationAges())

    /// This home and the others; nil until a command has named this home.
    var homes: LinkedHomes? { stored.value.linked }

    /// Reads the homes from the settings that are now in force.
    /// - Parameter isRecent: Whether the change was just made, as opposed to loaded or caught up with.
    func apply(_ store: SettingsStore, isRecent: Bool = false) {
        let homes = StoredHomes(store.values)
        invitationAges.withLock { $0.update(homes.invitations, areNew: isRecent, at: MonotonicClock.now()) }
        awaitsFirstCopy.publish(
            homes.linked.map { !$0.others.isEmpty && SettingRegisters(store).awaitsFirstCopy($0.own) } ?? false)
        stored.publish(homes)
    }

    /// Returns why an invitation is too old to be used; nil if it isn't.
    func refusal(of invitation: Invitation) -> JoinRefusal? {
        let (now, time) = (MonotonicClock.now(), SettingsProposal.now)
        return invitationAges.withLock { $0.refusal(of: invitation, at: now, time: time) }
    }

    /// Calls `handler` for each link that comes up. The handlers of a home's previous link have returned by then.
    func onSession(_ handler: @escaping SessionHandler) { handlers.withLock { $0.sessions.append(handler) } }

    func whileLinked(_ handler: @escaping @Sendable (Home) async -> Void) {
        onSession { home, _ in await handler(home) }
    }

    func onRequest(_ kind: LinkRequestKind, _ handler: @escaping RequestHandler) {
        handlers.withLock { $0.requests[kind] = handler }
    }

    /// Sends a request to another home and returns its response. Works on every node: the worker forwards it.
    func request(_ kind: LinkRequestKind, _ body: [UInt8], to home: HomeID, timeout: Duration)
        async throws(HomeRequestError) -> [UInt8]
    {
        let sender = handlers.withLock { $0.open[home] == nil ? $0.sender : nil }
        do {
            return try await LinkError.withTimeout(timeout) {
                if let sender { return try await sender(kind, body, home) }
                return try await self.forward(kind, body, to: home)
            }
        } catch {
            throw error == .closed ? .closed : .unanswered
        }
    }

    /// Sends a request over a link of this node.
    func forward(_ kind: LinkRequestKind, _ body: [UInt8], to home: HomeID) async throws(LinkError) -> [UInt8] {
        guard let requests = handlers.withLock({ $0.open[home] }) else { throw .closed }
        return try await requests.request(kind, body, to: home)
    }
}
