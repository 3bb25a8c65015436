internal import Alerting
internal import ClusterState
internal import FeatureKit
internal import HomeRecords
internal import NodeCore
internal import Settings

/// The targets of alerts in this home, and their part of the status.
struct AlertTargets: Sendable {
    /// The targets to which this home sends.
    private(set) var used: [AlertTarget] = []
    /// All targets, and then the heartbeat.
    private(set) var statuses: [AlertTargetStatus] = []

    init(_ view: NodeView) {
        let settings = view.configuration.alerts
        guard settings.isEnabled, let node = view.node else { return }
        let failure = { (name: String) in
            node.records[RecordKey<DeliveryFailure>(name)].map { TerminalText.escape($0.reason) }
        }
        for target in settings.targets {
            var status = AlertTargetStatus(name: target.name, kind: target.kind.rawValue)
            // Here, that address would be another machine, which must not get the token.
            if target.isLocal, SettingRegisters(node.settings).isReceived(SettingKey(["alert", target.name])) {
                status.isElsewhere = true
            } else {
                used.append(target)
                status.problem = failure(target.name)
            }
            statuses.append(status)
        }
        guard !settings.heartbeat.isEmpty else { return }
        let name = AlertTarget.heartbeatName
        statuses.append(AlertTargetStatus(name: name, kind: name, problem: failure(name)))
    }

    /// A condition for each target that fails.
    var conditions: [Condition] {
        statuses.compactMap { status in
            guard let problem = status.problem else { return nil }
            let message = "\(problem) Bramble keeps trying. After a change, run `bramble alert test`."
            let condition =
                status.name == AlertTarget.heartbeatName
                ? Condition(.heartbeat, message: message) : Condition(.alertDelivery, status.name, message: message)
            return condition.with(\.warnings, [condition.text])
        }
    }
}

extension LinkedHomes {
    /// The name with which this home signs its alerts; nil if there is no other.
    var alertName: String? { others.isEmpty || own.isRemoved ? nil : own.name }
}
