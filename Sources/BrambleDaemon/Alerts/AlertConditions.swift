internal import Alerting
internal import ClusterState
internal import ControlAPI
internal import Homes
internal import Membership
internal import NodeCore
internal import Settings
internal import Wire

/// Derives the conditions for alerts from the daemon's state.
enum AlertConditions {
    /// The delay factor for the certificate. An order may fail once, and its retry succeed.
    private static let certificateFactor = 10

    static func all(_ snapshot: DaemonState.Snapshot, _ node: NodeSnapshot, homes: LinkedHomes?, at now: Instant)
        -> [AlertCondition]
    {
        var conditions = AlertCondition.nodes(
            node.members, unseen: node.unseenPeers, records: node.records)
        conditions += AlertCondition.homes(observed(homes, node.records))
        let apps = AppStatusBuilder.status(snapshot.apps, of: node, at: now) ?? []
        for app in snapshot.configuration.apps { conditions += self.app(app.name, apps.first { $0.name == app.name }) }
        if snapshot.certificate != nil || snapshot.certificateProblem != nil {
            let state: AlertCondition.State =
                snapshot.certificateProblem == nil ? .ok : .failing(delayFactor: certificateFactor)
            conditions.append(
                AlertCondition(
                    AlertSubject(.certificate, ""), name: "", state, detail: snapshot.certificateProblem ?? ""))
        }
        let isWorkElsewhere = JobHomes.otherWorkingHome(homes, node.records) != nil
        for job in snapshot.jobs {
            for var condition in job.alertConditions(snapshot, at: now) {
                condition.isReportedElsewhere = job.scope == .allHomes && isWorkElsewhere
                conditions.append(condition)
            }
        }
        return conditions
    }

    /// Whether this node has no network, so that what it knows about the others is wrong.
    static func isCutOff(_ node: NodeSnapshot) -> Bool {
        node.health.reasons.contains(where: \.isLinkDown) || node.problems.contains { $0.problem == .isolated }
    }

    /// Whether a node serves visitors, at every floating address.
    static func isSiteServed(_ node: NodeSnapshot) -> Bool {
        node.addressProblems.isEmpty
            && node.members.contains { $0.state.isPresent && $0.info.isServing && !$0.info.isDraining }
    }

    /// The conditions of one app; `status` is nil if nothing is known.
    static func app(_ name: String, _ status: AppStatus?) -> [AlertCondition] {
        let copies = status?.upstreams.filter { !$0.node.isEmpty } ?? []
        let failed = copies.filter { $0.state == .down && $0.isNodeUnreachable == nil }
        var down = AlertCondition(AlertSubject(.appDown, name), name: name, .unknown)
        var degraded = AlertCondition(AlertSubject(.appDegraded, name), name: name, .unknown)
        if copies.contains(where: { $0.state != .down }) {
            down.state = .ok
            // Only a published program is meant to run on every node.
            degraded.state = failed.isEmpty || status?.release == nil ? .ok : .failing(delayFactor: 10)
            degraded.detail = "It doesn't answer on \(HumanFormat.list(failed.map(\.name)))."
        } else if !copies.isEmpty {
            // A backup's name is left out, because it is a URL from the settings.
            let hasBackup = status?.upstreams.contains { $0.state == .backup } == true
            down.state = .failing(delayFactor: 1)
            down.detail = "No node can answer for it." + (hasBackup ? " Visitors get the answers of its backup." : "")
        }
        return [down, degraded]
    }

    private static func observed(_ homes: LinkedHomes?, _ records: SharedRecords) -> [ObservedHome] {
        guard let homes, !homes.own.isRemoved else { return [] }
        return homes.list.active.map { home in
            let isLinked = records[.link(to: home.id)]?.isReachable == true
            return ObservedHome(
                id: "\(home.id)", name: home.name, isOwn: home.id == homes.own.id,
                isReachable: isLinked || records[.release(of: home.id)]?.relay != nil, sendsAlerts: home.getsCredentials
            )
        }
    }
}
