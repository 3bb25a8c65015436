/// The reports of this home and of the linked ones.
public struct HomeReports: Sendable {
    /// Another home, with the last report that it has sent directly.
    public struct Other: Sendable {
        let id: UInt64
        let name: String
        fileprivate(set) var report: HomeReport
        let isReachable: Bool
        private let followsOnly: Bool

        /// Describes a home by the value of its ID, its name, its last report, and whether a link to it is up.
        ///
        /// A home that only follows takes turns with this one, but can neither block nor start an update here.
        public init(id: UInt64, name: String, report: HomeReport, isReachable: Bool, followsOnly: Bool = false) {
            var report = report
            if followsOnly { (report.blocked, report.finished, report.installing) = ([], nil, nil) }
            (self.id, self.name, self.report, self.isReachable) = (id, name, report, isReachable)
            self.followsOnly = followsOnly
        }

        /// Merges in what reachable homes relay about this one, unless its own link is up.
        ///
        /// A report over a working link is current. The others have no order, so the one with the most activity counts.
        fileprivate func merged(with relays: [Other]) -> Other {
            guard !isReachable else { return self }
            let relayed = relays.filter(\.isReachable).compactMap { relay in
                relay.report.relayed.first { $0.id == id }.map {
                    Other(
                        id: id, name: name, report: $0.report, isReachable: $0.isReachable,
                        followsOnly: followsOnly || relay.followsOnly)
                }
            }
            let rank = { (home: Other) in (home.isReachable ? 1 : 0, home.report.activity.rawValue) }
            var result = relayed.reduce(self) { rank($1) > rank($0) ? $1 : $0 }
            result.report.blocked = ([self] + relayed).flatMap(\.report.blocked)
            return result
        }
    }

    let id: UInt64
    let own: HomeReport
    /// The other homes, with what third homes relay about them.
    let others: [Other]
    private let direct: [Other]

    /// Creates the list.
    /// - Parameters:
    ///   - id: The value of this home's ID. Of two homes that ask at once, the lower one goes first.
    ///   - own: The last ``RolloutActions/homeReport`` of any node of this home.
    ///   - others: The other homes. One that has never sent a report has an empty one.
    public init(id: UInt64, own: HomeReport?, others: [Other]) {
        let direct = others.sorted { $0.id < $1.id }
        (self.id, self.own, self.direct) = (id, own ?? HomeReport(), direct)
        self.others = direct.map { $0.merged(with: direct) }
    }

    /// Returns the report to send to a home, given by the value of its ID.
    ///
    /// Only direct reports are relayed, so none can circulate.
    public func report(for recipient: UInt64) -> HomeReport {
        var report = own
        report.relayed = direct.filter { $0.id != recipient }.prefix(HomeReport.maxRelayedCount).map(RelayedReport.init)
        return report
    }

    /// The homes that this one has to wait for. One that has asked and is unreachable may be restarting already.
    var ahead: [Other] {
        others.filter { other in
            switch (other.report.activity, own.activity) {
            case (.idle, _), (.requesting, .running): false
            case (.running, .running): other.id < id
            case (.running, _): true
            case (.requesting, _): other.id < id || !other.isReachable
            }
        }
    }
}
