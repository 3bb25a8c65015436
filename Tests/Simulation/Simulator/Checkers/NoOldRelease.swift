import Publishing
import Wire

/// Checks that clients never go back to an older edition. A host never does so while it keeps its disk. In a clean
/// partition, no host serves an older edition than a healthy peer for longer than `bound`.
struct NoOldRelease: Checker {
    private struct Disk: Hashable, Sendable {
        let host: HostID
        let generation: Int
    }

    private struct OutdatedHost: Hashable, Sendable {
        let component: Component
        let host: HostID
        let edition: Edition?
    }

    let bound: Duration
    private var highest: [Disk: Edition] = [:]
    private var timer = ConditionTimer<OutdatedHost>()
    var nextDeadline: Instant? { timer.nextDeadline }

    init(bound: Duration) { self.bound = bound }

    mutating func check(_ world: some WorldView, at now: Instant) -> Violation? {
        for host in world.hosts where world.processState(of: host) == .running {
            let disk = Disk(host: host, generation: world.diskGeneration(of: host))
            let served = world.site(of: host).edition
            if let before = highest[disk], served.map({ $0 < before }) ?? true {
                return violation(at: now, "\(host) serves \(describe(served)) after \(before)")
            }
            highest[disk] = served
        }
        var outdated: [OutdatedHost] = []
        for component in world.components where component.isCleanPartition {
            let served = component.members.map { (host: $0, site: world.site(of: $0)) }
            guard let latest = served.compactMap(\.site.edition).max() else { continue }
            // An unhealthy host's newer edition doesn't count.
            guard served.contains(where: { $0.site.edition == latest && world.isHealthy($0.host) }) else { continue }
            for (host, site) in served where site.isServing && site.edition != latest {
                outdated.append(OutdatedHost(component: component, host: host, edition: site.edition))
            }
        }
        guard let first = timer.updateAndGetOverdue(outdated, bound: bound, at: now).first else { return nil }
        return violation(at: now, "\(first.host) answers with \(describe(first.edition)) for \(bound)")
    }

    private func describe(_ edition: Edition?) -> String { edition?.description ?? "its own site" }
}
