public import Wire

/// Turns what the features report into a ``ConditionList``. It remembers since when each condition holds.
public struct ConditionTracker: Hashable, Sendable {
    private var startTimes: [AlertSubject: Instant] = [:]
    /// The conditions that a cause has hidden at some time.
    private var consequences: Set<AlertSubject> = []

    /// The min delay factors of a consequence that outlasts its cause. Its next retry may be minutes away.
    private static let aftermathFactors = (outage: 2, other: 10)
    private static let maxDetectionTime = Duration.seconds(300)

    /// Creates a tracker that has seen nothing.
    public init() {}

    /// Returns the list for the current reports, and forgets the conditions that have ended.
    /// - Parameters:
    ///   - own: What this node sees. Reports with the same ID become one condition.
    ///   - peers: What other nodes have sent. It counts where this node has nothing with that ID.
    ///   - delay: The configured delay of alerts.
    public mutating func update(
        own: [Condition], peers: [Condition] = [], dismissed: Dismissals = Dismissals(), delay: Duration,
        at now: Instant
    ) -> ConditionList {
        var byID = Dictionary(own.map { ($0.id, $0) }) { first, second in
            var merged = first
            merged.merge(second)
            return merged
        }
        let ownIDs = Set(byID.keys)
        byID.merge(peers.map { ($0.id, $0) }) { first, _ in first }
        startTimes = byID.mapValues { startTimes[$0.id] ?? now }
        consequences.formIntersection(byID.keys)
        var list = ConditionList()
        var due: [Condition] = []
        for var condition in byID.values.sorted(by: { $0.id < $1.id }) {
            let age = max(.zero, (startTimes[condition.id] ?? now).duration(to: now))
            condition.sinceSeconds = UInt64(age.components.seconds)
            if ownIDs.contains(condition.id) { list.own.append(condition) }
            if condition.isExpected, condition.isRetrying || age < delay * condition.delayFactor {
                list.expected.append(condition)
            } else {
                due.append(condition)
            }
        }
        hideConsequences(among: due, delay: delay, in: &list)
        for index in list.shown.indices where list.shown[index].severity == .advice {
            list.shown[index].isDismissed = dismissed.contains(list.shown[index].id)
        }
        list.shown.sort { ($0.severity, $0.id) < ($1.severity, $1.id) }
        return list
    }

    /// A cause takes on the severity and the delay of what it hides, so that hiding never suppresses or delays an alert.
    private mutating func hideConsequences(among conditions: [Condition], delay: Duration, in list: inout ConditionList)
    {
        let roots = conditions.map { rootCause(of: $0, among: conditions, delay: delay) }
        for (var cause, root) in zip(conditions, roots) where root == cause.id {
            if consequences.contains(cause.id) {
                let factors = Self.aftermathFactors
                cause.delayFactor = max(cause.delayFactor, cause.severity == .outage ? factors.outage : factors.other)
            }
            let hidden = zip(conditions, roots).filter { $0.1 == root && $0.0.id != root }.map(\.0)
            let serious = hidden.filter { $0.severity != .advice }
            for each in serious {
                cause.severity = min(cause.severity, each.severity)
                cause.delayFactor = min(cause.delayFactor, each.delayFactor)
            }
            let effects = serious.map { $0.subject == cause.subject && !$0.subject.isEmpty ? $0.text : $0.title + "." }
            if !effects.isEmpty { cause.append("Also: " + effects.joined(separator: " ")) }
            list.shown.append(cause)
            list.hidden += hidden
        }
        consequences.formUnion(list.hidden.map(\.id))
    }

    /// The recursion ends, because the catalog's causes have no cycle.
    private func rootCause(of condition: Condition, among all: [Condition], delay: Duration) -> AlertSubject {
        let cause = all.first { cause in
            let lead = (startTimes[cause.id] ?? .zero).duration(to: startTimes[condition.id] ?? .zero)
            // The owner knows of an old risk, but not that it now affects visitors. Being offline implies that.
            let isEscalation =
                condition.severity == .outage && cause.severity == .risk && ![.offline, .isolated].contains(cause.code)
                && lead > delay * cause.delayFactor + .seconds(2)
            // These may affect only some visitors, so a much later failure is another one.
            let isUnrelated = [.webPort, .tunnelDown].contains(cause.code) && lead > Self.maxDetectionTime
            return !isEscalation && !isUnrelated && cause.explains(condition.id)
        }
        return cause.map { rootCause(of: $0, among: all, delay: delay) } ?? condition.id
    }
}
