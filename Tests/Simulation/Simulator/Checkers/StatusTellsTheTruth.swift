import Wire

/// Checks that in a clean partition no host's status calls a floating address served while visitors get nothing there:
/// a running host that answers requests must hold it. An exception lasts at most `bound`.
struct StatusTellsTheTruth: Checker {
    private struct FalseReport: Hashable, Sendable {
        let component: Component
        let host: HostID
        let address: IPAddress
    }

    let bound: Duration
    private var timer = ConditionTimer<FalseReport>()
    var nextDeadline: Instant? { timer.nextDeadline }

    init(bound: Duration) { self.bound = bound }

    mutating func check(_ world: some WorldView, at now: Instant) -> Violation? {
        var reports: [FalseReport] = []
        for component in world.components where component.isCleanPartition {
            for host in component.members {
                for address in world.reportedAsServed(by: host)
                where !component.members.contains(where: { world.holds($0, address) && world.site(of: $0).isServing }) {
                    reports.append(FalseReport(component: component, host: host, address: address))
                }
            }
        }
        guard let first = timer.updateAndGetOverdue(reports, bound: bound, at: now).first else { return nil }
        return violation(at: now, "\(first.host) says that \(first.address) is served, which it isn't, for \(bound)")
    }
}
