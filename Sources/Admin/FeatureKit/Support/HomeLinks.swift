package import ClusterState
package import HomeRecords
internal import LinuxPlatform
package import Synchronization
package import Wire

/// What the daemon and the features share about the linked homes. The feature `homes` adds the state of the links.
///
/// The daemon owns it and applies the settings to it, so that the `FollowerRule` holds before any job exists.
package final class HomeLinks: HomeAccess, HomeMessaging {
    /// Sends a request within a timeout, and returns its response.
    package typealias Sender =
        @Sendable (LinkRequestKind, [UInt8], HomeID, Duration) async throws(HomeRequestError) -> [UInt8]

    /// What the features have registered.
    package struct Handlers: Sendable {
        package var linked: [@Sendable (Home) async -> Void] = []
        package var requests: [LinkRequestKind: @Sendable (Home, [UInt8]) async -> [UInt8]] = [:]
        package var sender: Sender?
    }

    package let stored = LatestValue(StoredHomes())
    package let awaitsFirstCopy = LatestValue(false)
    package let connected = LatestValue(Set<HomeID>())
    package let caughtUp = LatestValue(Set<HomeID>())
    package let peerAddresses = LatestValue([HomeID: IPAddress]())
    /// Whether any job of the scope `allHomes` is enabled.
    package let hasWorkForAll = LatestValue(false)
    /// Whether this node may run those jobs. It must also be its home's job worker.
    package let mayWorkForAll = LatestValue(false)
    package let handlers = Mutex(Handlers())
    private let invitationAges = Mutex(InvitationAges())

    package init() {}

    /// Reads the homes from the settings that are now in force.
    /// - Parameter isRecent: Whether the change was just made, as opposed to loaded or caught up with.
    package func apply(_ store: SettingsStore, isRecent: Bool = false) {
        let homes = StoredHomes(store.values)
        invitationAges.withLock { $0.update(homes.invitations, areNew: isRecent, at: MonotonicClock.now()) }
        awaitsFirstCopy.publish(
            homes.linked.map { !$0.others.isEmpty && SettingRegisters(store).awaitsFirstCopy($0.own) } ?? false)
        stored.publish(homes)
    }

    /// Returns why an invitation is too old to be used; nil if it isn't.
    package func refusal(of invitation: Invitation) -> JoinRefusal? {
        let (now, time) = (MonotonicClock.now(), SettingsProposal.now)
        return invitationAges.withLock { $0.refusal(of: invitation, at: now, time: time) }
    }

    package func whileLinked(_ handler: @escaping @Sendable (Home) async -> Void) {
        handlers.withLock { $0.linked.append(handler) }
    }

    package func onRequest(_ kind: LinkRequestKind, _ handler: @escaping @Sendable (Home, [UInt8]) async -> [UInt8]) {
        let previous = handlers.withLock { $0.requests.updateValue(handler, forKey: kind) }
        assert(previous == nil, "two features use the request kind \(kind.rawValue)")
    }

    package func request(_ kind: LinkRequestKind, _ body: [UInt8], to home: HomeID, timeout: Duration)
        async throws(HomeRequestError) -> [UInt8]
    {
        guard let send = handlers.withLock({ $0.sender }) else { throw .closed }
        return try await send(kind, body, home, timeout)
    }
}
