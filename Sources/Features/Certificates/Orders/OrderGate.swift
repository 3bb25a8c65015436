internal import ClusterState
internal import FeatureKit
internal import HomeRecords
internal import Outside
internal import Settings
internal import Wire

/// Decides whether a home that is linked with others takes the next step of an order now.
///
/// It keeps the homes within the issuer's limits: none asks for a validation that must fail, and where they could get
/// in each other's way, they take turns.
struct OrderGate: Sendable {
    /// What the ACME worker does next.
    enum Verdict: Equatable {
        /// Take the step.
        case proceed
        /// Ask again soon. Nothing is wrong yet.
        case wait
        /// These names can't be validated now.
        case blocked([FailedName])
    }

    private let relay: ChallengeRelay
    /// Since when other homes have been ahead of this one.
    private var queuedSince: ContinuousClock.Instant?
    /// Since when a home has been out of reach.
    private var unreachedSince: ContinuousClock.Instant?

    /// The number of certificates for the same names that Let's Encrypt issues in a week.
    private static let duplicateLimit = 5
    /// The longest wait for other homes' orders.
    private static let maxQueueTime = Duration.seconds(600)
    /// How long a link may take to come up after a start or a takeover.
    private static let linkGracePeriod = Duration.seconds(15)

    init(relay: ChallengeRelay) { self.relay = relay }

    /// Forgets the waits, because nothing is due.
    mutating func reset() { (queuedSince, unreachedSince) = (nil, nil) }

    /// Whether a new order has to wait for that of a home that ranks higher.
    ///
    /// With more homes than identical certificates, the last ones wait for the limit, not the ones that have visitors.
    /// With a single TXT value, the homes would overwrite each other's.
    mutating func isQueued(sharesTXTValue: Bool) -> Bool {
        let (context, records) = (relay.context, relay.context.node.records)
        guard let homes = context.homes.linked, sharesTXTValue || homes.others.count >= Self.duplicateLimit
        else { return false }
        let preferred = context.node.view.configuration.ingress.preferredHomes
        func rank(_ home: Home) -> (Int, UInt32, HomeID) {
            (preferred.firstIndex(of: home.name) ?? .max, home.position, home.id)
        }
        let isBehind = homes.others.contains {
            rank($0) < rank(homes.own) && records[HomeCertificate.key(for: $0.id)]?.isOrdering == true
        }
        return isBehind && Self.elapsed(since: &queuedSince) < Self.maxQueueTime
    }

    /// Relays the challenges of `order`, if there is one, and tells whether HTTP-01 can succeed for `names`.
    mutating func check(_ names: [String], order: Issuance.Order?, history: IssuanceHistory, at time: Int64) async
        -> Verdict
    {
        guard !names.isEmpty else { return .proceed }
        let unreached = await relay.send(RelayedChallenges(order))
        guard !unreached.isEmpty, history.nextOrder == .whenDue else { return .proceed }
        guard Self.elapsed(since: &unreachedSince) >= Self.linkGracePeriod else { return .wait }
        let forecast = ValidationForecast(unreachedHomes: unreached.map(\.name), history: history, at: time)
        let obstacles = await names.sorted().concurrentMap {
            forecast.obstacle(for: $0, answeringHomes: await Self.answeringHomes(of: $0))
        }.compactMap { $0 }
        return obstacles.isEmpty ? .proceed : .blocked(obstacles)
    }

    /// Asks port 80 at the name's first IPv4 and IPv6 address, as the issuer would.
    private static func answeringHomes(of name: String) async -> [String] {
        let addresses = (try? await DNSClient().addresses(of: name)) ?? []
        var homes: [String] = []
        for case let address? in [addresses.first(where: \.isIPv4), addresses.first { !$0.isIPv4 }] {
            let probe = VisitorProbe(address: SocketAddress(ip: address, port: 80), host: HostName(name), scheme: .http)
            if case .answered(let answer) = await probe.run(), let home = answer.home { homes.append(home) }
        }
        return homes
    }

    private static func elapsed(since start: inout ContinuousClock.Instant?) -> Duration {
        let first = start ?? .now
        start = first
        return first.duration(to: .now)
    }
}
