import Alerting
import Wire

@testable import Alerts

/// A scheduler with its ledger, a clock that advances in seconds, and targets that answer at once.
struct Sender {
    var scheduler = AlertScheduler(delay: .seconds(30))
    var ledger = AlertLedger()
    var conditions: [AlertObservation] = []
    var targets = [AlertTarget(name: "phone", url: "https://example.org/hook")]
    /// The error with which each failing target answers.
    var errors: [String: DeliveryError] = [:]
    private(set) var seconds = 0
    /// The time of each request, by target.
    private(set) var attempts: [String: [Int]] = [:]

    static let node = NodeID(high: 0, low: 1)

    mutating func set(_ name: String, _ state: AlertObservation.State, kind: Condition.Code = .nodeGone) {
        let subject = AlertSubject(kind, name)
        conditions = conditions.filter { $0.subject != subject } + [AlertObservation(subject, name: name, state)]
    }

    /// Lets time pass, and returns each delivered message as "target: summary summary".
    @discardableResult
    mutating func run(_ duration: Int) -> [String] {
        var delivered: [String] = []
        for _ in 0..<duration {
            seconds += 1
            let now = Instant.zero.advanced(by: .seconds(seconds))
            let input = AlertScheduler.Input(conditions: conditions, targets: targets, node: Self.node)
            for delivery in scheduler.update(input, ledger: &ledger, at: now) {
                let name = delivery.target.name
                attempts[name, default: []].append(seconds)
                scheduler.finish(name, error: errors[name], ledger: &ledger, at: now)
                if errors[name] == nil, !delivery.isProbe {
                    delivered.append("\(name): " + delivery.alerts.map(\.summary).joined(separator: " "))
                }
            }
        }
        return delivered
    }

    /// Replaces the sender by another node, which has only the ledger.
    mutating func failOver() { scheduler = AlertScheduler(delay: .seconds(30)) }
}

extension AlertObservation.State {
    static let failing = Self.failing(delayFactor: 1)
}
