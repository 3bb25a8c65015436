internal import Alerting
internal import Wire

/// Decides which messages the sending node sends, and when.
///
/// A message is the difference between the raised alerts and what the ``AlertLedger`` says that a target knows. So a new
/// sender needs only the ledger to carry on. It repeats a message only if its predecessor died between the delivery
/// and the replication of the receipt.
struct AlertScheduler: Sendable {
    /// What the sender sees at one moment.
    struct Input: Sendable {
        /// The subjects that fail, and those that have failed and still exist.
        var conditions: [AlertObservation]
        /// The targets to which this home sends.
        var targets: [AlertTarget]
        /// The sending node.
        var node: NodeID
    }

    /// A request to make. Report its result with ``AlertScheduler/finish(_:error:ledger:at:)``.
    struct Delivery: Sendable {
        /// Where to send it.
        let target: AlertTarget
        /// What to send, most severe first.
        let alerts: [Alert]
        /// Whether to send nothing, and only find out if the target's server answers.
        let isProbe: Bool
    }

    private let timing: AlertTiming
    private var states: [AlertSubject: AlertState] = [:]
    private var queues: [String: TargetQueue] = [:]
    private var lastUpdate: Instant?

    /// The longest step that counts as failing time. A sender that was paused has seen nothing meanwhile.
    private static let maxStep = Duration.seconds(2)

    /// Creates a scheduler.
    /// - Parameter delay: How long a failure must last. All other intervals follow from it.
    init(delay: Duration) { timing = AlertTiming(delay: delay) }

    /// Forgets all observations. Call it instead of `update` while this node has no network.
    mutating func reset() { self = AlertScheduler(delay: timing.delay) }

    /// Whether no alert is raised, on this node or by an earlier sender, apart from notices and subjects that work now.
    func isAllWell(_ ledger: AlertLedger) -> Bool {
        states.allSatisfy { !$0.key.stopsHeartbeat || !$0.value.isRaised }
            && ledger.subjects.allSatisfy { !$0.stopsHeartbeat || states[$0]?.condition.state == .ok }
    }

    /// The subjects that have failed, on this node or under an earlier sender.
    func subjects(_ ledger: AlertLedger) -> [AlertSubject] { Set(states.keys).union(ledger.subjects).sorted() }

    /// Applies the current conditions, and returns the requests that are due. Call it at least once a second.
    mutating func update(_ input: Input, ledger: inout AlertLedger, at now: Instant) -> [Delivery] {
        queues = Dictionary(input.targets.map { ($0.name, queues[$0.name] ?? TargetQueue($0)) }) { first, _ in first }
        updateStates(input.conditions, ledger: &ledger, at: now)
        // The others have reported this node as gone, so it was cut off itself.
        if !ledger[AlertSubject(.nodeGone, "\(input.node)")].isEmpty {
            for name in queues.keys.sorted() { queues[name]?.missed = [:] }
        }
        let names = Set(queues.keys)
        for subject in ledger.subjects { ledger[subject].formIntersection(names) }
        ledger.failures = ledger.failures.filter { names.contains($0.key) || $0.key == AlertTarget.heartbeatName }
        return input.targets.compactMap { target in
            queues[target.name]?.apply(target)
            let alerts = pendingAlerts(for: target, ledger: &ledger, at: now)
            // A failure from an earlier sender stays until its alerts are delivered or obsolete.
            if alerts.isEmpty, ledger.failures[target.name] != nil, isSettled(for: target, ledger) {
                ledger.failures[target.name] = nil
                queues[target.name]?.failures = 0
            }
            let isHomeFailing = hasUnreportedHome(for: target, ledger)
            let hasStarted = queues[target.name]?.start(alerts, isHomeFailing: isHomeFailing, timing, at: now)
            guard hasStarted == true else { return nil }
            return Delivery(target: target, alerts: alerts, isProbe: queues[target.name]?.needsProbe == true)
        }
    }

    /// Records the result of the request to a target. `error` is nil if the target has taken it.
    mutating func finish(_ target: String, error: DeliveryError?, ledger: inout AlertLedger, at now: Instant) {
        guard var queue = queues[target], let alerts = queue.inFlight else { return }
        let wasProbe = queue.needsProbe
        queue.finish(error, timing, at: now)
        defer { queues[target] = queue }
        if let error {
            // Reasons may alternate, and each change is written to all cards.
            if queue.failures.nonzeroBitCount == 1 { ledger.failures[target] = error.reason }
            return
        }
        guard !wasProbe else { return }
        ledger.failures[target] = nil
        for alert in alerts {
            queue.missed[alert.subject] = nil
            if alert.change == .raised {
                ledger[alert.subject].insert(target)
            } else {
                ledger[alert.subject].remove(target)
            }
        }
    }

    private mutating func updateStates(_ conditions: [AlertObservation], ledger: inout AlertLedger, at now: Instant) {
        let elapsed = min(lastUpdate?.duration(to: now) ?? .zero, Self.maxStep)
        lastUpdate = now
        let current = Dictionary(conditions.map { ($0.subject, $0) }) { first, _ in first }
        for subject in conditions.map(\.subject) + ledger.subjects where states[subject] == nil {
            states[subject] = AlertState(AlertObservation(subject, name: subject.id, .unknown), at: now)
        }
        // The subjects are independent, so their order doesn't matter.
        for (subject, var state) in states {
            if state.update(current[subject], elapsed: elapsed, timing, at: now) == .resolved {
                noteMissed(state.condition, by: Set(queues.keys).subtracting(ledger[subject]))
            }
            let isRetired = state.isRetired(timing, at: now)
            states[subject] = isRetired ? nil : state
            if isRetired { ledger[subject] = [] }
        }
    }

    private mutating func noteMissed(_ condition: AlertObservation, by targets: Set<String>) {
        // If neither the target nor the other home could be reached, this home was offline. The other reports that.
        // Nor is it news that the other targets have failed at the same time.
        guard !condition.subject.dependsOnConnection else { return }
        for name in targets {
            guard let queue = queues[name], !Self.isMuted(condition, for: queue.target) else { continue }
            queues[name]?.missed[condition.subject] = Alert(condition, .missed)
        }
    }

    /// Returns what a target doesn't know yet. What another home tells it is only recorded.
    private func pendingAlerts(for target: AlertTarget, ledger: inout AlertLedger, at now: Instant) -> [Alert] {
        var alerts = queues[target.name]?.missed ?? [:]
        let isRetry = queues[target.name]?.failures ?? 0 > 0
        for (subject, state) in states {
            let isKnown = ledger[subject].contains(target.name)
            // A retry leaves out what has just recovered: the cause of both may have been this node's connection.
            let isHeld = (isRetry || subject.dependsOnConnection) && state.okSince != nil && !state.isFlapping
            // Targets that fail together would otherwise keep each other's failure pending.
            let isMutual = isRetry && subject.isAboutDelivery
            let isNew = state.isRaised && !isKnown && !isHeld && !isMutual
            guard isNew || isKnown && state.isHealthy else { continue }
            if Self.isMuted(state.condition, for: target) {
                ledger[subject].formSymmetricDifference([target.name])
                continue
            }
            var alert = Alert(state.condition, isNew ? .raised : .resolved)
            alert.isFlapping = isNew && state.isFlapping
            alert.age = (isNew ? state.failedAt : state.okSince ?? now).duration(to: now)
            alerts[subject] = alert
        }
        return alerts.values.sorted { $0.subject < $1.subject }
    }

    /// Whether another home can't be reached, and this one would tell a target so.
    private func hasUnreportedHome(for target: AlertTarget, _ ledger: AlertLedger) -> Bool {
        states.contains { subject, state in
            guard subject.kind == .homeGone, case .failing = state.condition.state else { return false }
            return !ledger[subject].contains(target.name) && !Self.isMuted(state.condition, for: target)
        }
    }

    /// Whether no alert for a target is about to be raised or resolved.
    private func isSettled(for target: AlertTarget, _ ledger: AlertLedger) -> Bool {
        states.allSatisfy { subject, state in
            guard !subject.isAboutDelivery else { return true }
            let isFailing = state.isRaised || state.condition.state != .ok
            return state.condition.state == .unknown || isFailing == ledger[subject].contains(target.name)
        }
    }

    private static func isMuted(_ condition: AlertObservation, for target: AlertTarget) -> Bool {
        condition.isReportedElsewhere && !target.isLocal
            || condition.subject == AlertSubject(.alertDelivery, target.name)
    }
}
