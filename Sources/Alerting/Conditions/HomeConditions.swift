/// A linked home, as far as alerts need it.
public struct ObservedHome: Hashable, Sendable {
    /// The home's ID.
    public let id: String
    /// The home's name.
    public let name: String
    /// Whether it is this home.
    public let isOwn: Bool
    /// Whether there is a link to it, directly or through another home.
    public let isReachable: Bool
    /// Whether it has the shared targets.
    public let sendsAlerts: Bool

    /// Creates an entry.
    public init(id: String, name: String, isOwn: Bool, isReachable: Bool, sendsAlerts: Bool) {
        (self.id, self.name, self.isOwn) = (id, name, isOwn)
        (self.isReachable, self.sendsAlerts) = (isReachable, sendsAlerts)
    }
}

extension AlertCondition {
    /// The delay factor for a home. It allows for a router that reconnects, and for a new worker.
    private static let homeFactor = 4

    /// Returns the conditions of the other homes. Each is reported by the first of the remaining homes that can be
    /// reached, so that a shared target gets one message.
    /// - Parameter homes: All homes, in an order on which they agree.
    public static func homes(_ homes: [ObservedHome]) -> [Self] {
        homes.filter { !$0.isOwn }.map { home in
            let reporter = homes.first { $0.id != home.id && ($0.isOwn || $0.isReachable && $0.sendsAlerts) }
            let state: State = home.isReachable ? .ok : .failing(delayFactor: homeFactor)
            var condition = Self(AlertSubject(.homeGone, home.id), name: home.name, state)
            condition.isReportedElsewhere = reporter?.isOwn == false
            return condition
        }
    }
}
