internal import Alerting
internal import ClusterState
internal import Membership

/// The subjects that exist. It tells a problem that was solved from one whose subject was removed or can't be seen.
struct AlertInventory: Sendable {
    private struct Entry {
        let id: String
        let name: String
        var isVisible = true
        var isReportedElsewhere = false
    }

    private var entries: [ConditionDefinition.SubjectKind: [Entry]] = [:]
    /// Whether another home reports this one as gone while it is offline.
    private var isWatched = false

    /// Creates an empty inventory.
    init() {}

    /// Adds subjects that are identified by their names.
    mutating func add(
        _ kind: ConditionDefinition.SubjectKind, _ names: [String], isReportedElsewhere: Bool = false
    ) {
        entries[kind] = names.map { Entry(id: $0, name: $0, isReportedElsewhere: isReportedElsewhere) }
    }

    /// Adds the nodes. Drained ones don't count while they are away: their alerts would never end, and keep the
    /// heartbeat silent.
    mutating func add(_ members: [Member], unseen: [KnownPeer], records: SharedRecords) {
        entries[.node] = KnownNode.all(members, unseen: unseen, records: records)
            .filter { $0.state.isPresent || !$0.isDrained }
            .map { Entry(id: "\($0.id)", name: $0.name, isVisible: $0.state == .alive) }
    }

    /// Adds the other homes. Each is reported by the first of the remaining homes that can be reached, so that a shared
    /// target gets one message.
    /// - Parameter homes: All homes, in an order on which they agree.
    mutating func add(_ homes: [ObservedHome]) {
        isWatched = homes.contains { !$0.isOwn && $0.sendsAlerts }
        entries[.home] = homes.filter { !$0.isOwn }.map { home in
            let reporter = homes.first { $0.id != home.id && ($0.isOwn || $0.isReachable && $0.sendsAlerts) }
            return Entry(id: home.id, name: home.name, isReportedElsewhere: reporter?.isOwn == false)
        }
    }

    /// Returns the scheduler's input: the conditions that alert, and the state of the subjects that have failed before.
    func observations(of list: ConditionList, earlier: [AlertSubject]) -> [AlertObservation] {
        let alerting = (list.shown + list.expected).filter {
            $0.severity != .advice || $0.id.isNotice && !$0.isDismissed
        }
        var current = alerting.map {
            let state: AlertObservation.State = $0.isRetrying ? .unknown : .failing(delayFactor: $0.delayFactor)
            return AlertObservation($0.id, name: $0.name, state, detail: Self.detail(of: $0))
        }
        current += list.hidden.map { AlertObservation($0.id, name: $0.name, .unknown) }
        for subject in Set(earlier).subtracting(current.map(\.subject)).sorted() where !subject.isNotice {
            // It has become advice. That is no recovery, so its alert ends without a message.
            if subject.kind.definition.severity != .advice, list.shown.contains(where: { $0.id == subject }) {
                continue
            }
            let entry = entry(for: subject)
            guard entry != nil || subject.kind.definition.subjectKind == nil else { continue }
            // A problem that has turned into a worse one isn't solved.
            let isSuperseded = (alerting + list.hidden).contains { cause in
                let definition = subject.kind.definition
                // Other causes of an outage can outlast it, and its next alert would be lost.
                let isWorse =
                    definition.severity == .outage
                    ? cause.severity == .outage && definition.ownCauses.contains(cause.code) : cause.severity != .advice
                return isWorse && cause.explains(subject)
            }
            let state: AlertObservation.State = entry?.isVisible == false || isSuperseded ? .unknown : .ok
            current.append(AlertObservation(subject, name: entry?.name ?? "", state))
        }
        for index in current.indices {
            current[index].isReportedElsewhere =
                current[index].subject.kind == .offline
                ? isWatched : entry(for: current[index].subject)?.isReportedElsewhere == true
        }
        return current
    }

    private static func detail(of condition: Condition) -> String {
        let hint = "The dashboard and `bramble status` have the details."
        if condition.code == .unknown { return "\(condition.title). \(hint)" }
        return condition.code.definition.traits.contains(.confidential) ? hint : condition.details
    }

    private func entry(for subject: AlertSubject) -> Entry? {
        subject.kind.definition.subjectKind.flatMap { entries[$0] }?.first {
            AlertSubject(subject.kind, $0.id) == subject
        }
    }
}

/// A linked home, as far as alerts need it.
struct ObservedHome: Hashable, Sendable {
    /// The home's ID.
    let id: String
    /// The home's name.
    let name: String
    /// Whether it is this home.
    let isOwn: Bool
    /// Whether there is a link to it, directly or through another home.
    let isReachable: Bool
    /// Whether it has the shared targets.
    let sendsAlerts: Bool
}
