import Alerting
import Testing
import Wire

@testable import Alerts

/// Three hours of random failures with dying senders and failing, slow targets, and then a calm time.
private struct AlertSimulation {
    private struct Target {
        var failsUntil = 0
        var pausedUntil = 0
        var request: (alerts: [Alert], endsAt: Int)?
        /// What the reader of the messages takes to be failing.
        var believed: Set<AlertSubject> = []
        /// What the target may be told again, because a sender died before it had recorded the delivery.
        var unrecorded: Set<AlertSubject> = []
        var lastMessage: Int?
    }

    private static let settings = ["a", "b", "c"].map { AlertTarget(name: $0, url: "https://example.org/\($0)") }
    private static let subjects = (0..<8).map { AlertSubject($0 < 5 ? .nodeGone : .appDown, "s\($0)") }

    private var random: SeededGenerator
    private var scheduler = AlertScheduler(delay: .seconds(30))
    private var ledger = AlertLedger()
    private var targets = [Target](repeating: Target(), count: 3)
    private var failing: Set<AlertSubject> = []
    /// For how many seconds each subject has failed.
    private var failingSeconds: [AlertSubject: Int] = [:]
    private var time = 0
    private(set) var counts = (messages: 0, deaths: 0, errors: 0)

    init(seed: UInt64) { random = SeededGenerator(seed: seed) }

    private var now: Instant { Instant.zero.advanced(by: .seconds(time)) }

    private mutating func happens(everySeconds period: Int) -> Bool { Int.random(in: 0..<period, using: &random) == 0 }

    mutating func run() {
        for _ in 0..<(3 * 3600) { step(isCalm: false) }
        // Longer than the hold of a flapping alert, plus the longest pause of a target.
        for _ in 0..<3600 { step(isCalm: true) }
        for target in targets {
            // A delivery whose receipt was lost can't be taken back if its subject changes before the next sender starts.
            #expect(
                target.believed.symmetricDifference(failing).isSubset(of: target.unrecorded), "the last word is true")
        }
        #expect(ledger.failures.isEmpty && scheduler.isAllWell(ledger) == failing.isEmpty)
    }

    private mutating func step(isCalm: Bool) {
        time += 1
        if !isCalm { injectFaults() }
        for subject in failing { failingSeconds[subject, default: 0] += 1 }
        for index in targets.indices where targets[index].request?.endsAt == time { finish(index, isCalm: isCalm) }
        let conditions = Self.subjects.map { AlertObservation($0, name: $0.id, failing.contains($0) ? .failing : .ok) }
        let input = AlertScheduler.Input(conditions: conditions, targets: Self.settings, node: Sender.node)
        for delivery in scheduler.update(input, ledger: &ledger, at: now) {
            guard let index = Self.settings.firstIndex(of: delivery.target) else { continue }
            #expect(targets[index].request == nil, "one request at a time")
            #expect(time >= targets[index].pausedUntil, "a sender keeps the pause that it was asked for")
            targets[index].request = (delivery.alerts, time + Int.random(in: 1...10, using: &random))
        }
    }

    private mutating func injectFaults() {
        // The first subjects flap, and the last fail rarely.
        for (index, subject) in Self.subjects.enumerated() where happens(everySeconds: 20 << index) {
            failing.formSymmetricDifference([subject])
        }
        for index in targets.indices where happens(everySeconds: 1500) {
            targets[index].failsUntil = time + Int.random(in: 1...900, using: &random)
        }
        if happens(everySeconds: 1800) { killSender() }
    }

    private mutating func killSender() {
        counts.deaths += 1
        scheduler = AlertScheduler(delay: .seconds(30))
        for index in targets.indices {
            (targets[index].request, targets[index].pausedUntil, targets[index].lastMessage) = (nil, 0, nil)
        }
    }

    private mutating func finish(_ index: Int, isCalm: Bool) {
        let (alerts, name) = (targets[index].request?.alerts ?? [], Self.settings[index].name)
        targets[index].request = nil
        guard time >= targets[index].failsUntil else {
            let pause = happens(everySeconds: 3) ? Int.random(in: 1...600, using: &random) : 0
            targets[index].pausedUntil = time + pause
            counts.errors += 1
            return scheduler.finish(
                name, error: DeliveryError("No.", retryAfter: .seconds(pause)), ledger: &ledger, at: now)
        }
        receive(alerts, at: index)
        guard !isCalm, happens(everySeconds: 20) else {
            return scheduler.finish(name, error: nil, ledger: &ledger, at: now)
        }
        targets[index].unrecorded.formUnion(alerts.map(\.subject))
        killSender()
    }

    private mutating func receive(_ alerts: [Alert], at index: Int) {
        counts.messages += 1
        #expect(time - (targets[index].lastMessage ?? -30) >= 30, "messages keep their distance")
        targets[index].lastMessage = time
        for alert in alerts {
            let wasKnown = targets[index].believed.contains(alert.subject)
            let mayRepeat = targets[index].unrecorded.remove(alert.subject) != nil
            #expect(wasKnown == (alert.change == .resolved) || mayRepeat, "\(alert.summary) is repeated at \(time)")
            #expect(failingSeconds[alert.subject, default: 0] >= 30, "\(alert.summary) has no cause")
            if alert.change == .raised {
                targets[index].believed.insert(alert.subject)
            } else {
                targets[index].believed.remove(alert.subject)
            }
        }
    }
}

@Suite("Alerts with dying senders and failing targets")
struct AlertSimulationTests {
    @Test(
        "every target ends up knowing what fails, and hears nothing twice unless a receipt was lost",
        arguments: 1...UInt64(4))
    func simulation(seed: UInt64) {
        var simulation = AlertSimulation(seed: seed)
        simulation.run()
        #expect(simulation.counts.messages > 30 && simulation.counts.deaths > 2 && simulation.counts.errors > 5)
    }
}
