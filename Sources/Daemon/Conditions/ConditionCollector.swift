internal import Alerting
internal import FeatureKit
internal import Membership
internal import NodeCore
internal import Settings
internal import Wire

/// Asks every part of the daemon for its conditions.
struct ConditionCollector {
    /// The cluster's conditions.
    let list: ConditionList
    /// The snapshot's tracker after this update. `ConditionMonitor` stores it.
    private(set) var tracker: ConditionTracker

    init(_ snapshot: DaemonState.Snapshot, _ node: NodeSnapshot, at now: Instant) {
        let peers = snapshot.peerConditions
        let features = Self.features(snapshot, node, at: now)
        let members = MemberConditions(node, others: features + peers, at: now).all
        tracker = snapshot.conditionTracker
        list = tracker.update(
            own: (features + members).map { snapshot.jobs.addingCardWarning(to: $0, at: node) }, peers: peers,
            dismissed: Dismissals(node.records),
            delay: snapshot.configuration.alertDelay, at: now)
    }

    private static func features(_ snapshot: DaemonState.Snapshot, _ node: NodeSnapshot, at now: Instant) -> [Condition]
    {
        let configuration = snapshot.configuration
        var all = LocalConditions(snapshot: snapshot, node: node, now: now).all
        all += AddressReporting.conditions(snapshot, node, at: now)
        all += ReleaseConditions(snapshot: snapshot, node: node).all
        all += ConflictConditions(node: node).all
        all += snapshot.settingsWarnings.conditions(node)
        all += SharingReporting.conditions(snapshot, node)
        all += HomeUpstreamRule(node.members)?.conditions(configuration.apps) ?? []
        return all + snapshot.jobs.flatMap { $0.conditions(snapshot.view, at: now) }
    }
}

extension DaemonState.Snapshot {
    /// What the present peers report.
    var peerConditions: [Condition] {
        (node?.members ?? []).filter(\.state.isPresent).flatMap {
            conditionGossip.conditions(of: $0.id, named: TerminalText.escape($0.info.name))
        }
    }
}
