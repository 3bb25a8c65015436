import Testing
import Wire

@testable import Alerting
@testable import Alerts
@testable import Apps
@testable import DeploySources
@testable import Visitors

@Suite("The alerts for a list of conditions")
struct ConditionAlertTests {
    private var tracker = ConditionTracker()

    private func make(_ code: Condition.Code, _ subject: String = "", _ message: String = "Why.") -> Condition {
        Condition(code, subject, message: message)
    }

    private func time(_ seconds: Int) -> Instant { .zero.advanced(by: .seconds(seconds)) }

    private mutating func update(_ own: [Condition], at seconds: Int = 0) -> ConditionList {
        tracker.update(own: own, delay: .seconds(30), at: time(seconds))
    }

    /// Lets the sender see these conditions for some seconds, and returns its messages.
    private mutating func run(_ sender: inout Sender, _ own: [Condition], for duration: Int) -> [String] {
        var inventory = AlertInventory()
        inventory.add(.tunnel, ["web"])
        inventory.add(.source, ["blog"])
        return (0..<duration).flatMap { _ in
            let list = update(own, at: sender.seconds)
            sender.conditions = inventory.observations(of: list, earlier: sender.scheduler.subjects(sender.ledger))
            return sender.run(1)
        }
    }

    @Test("all above advice alerts once and stops the heartbeat", arguments: Condition.Code.allCases)
    mutating func alerts(code: Condition.Code) {
        var sender = Sender()
        let condition = make(code, "x")
        let messages = run(&sender, [condition], for: condition.delayFactor * 30 + 10)
        let isSerious = condition.severity != .advice
        #expect(messages == (isSerious || condition.id.isNotice ? ["phone: \(condition.title)."] : []))
        #expect(sender.scheduler.isAllWell(sender.ledger) == (!isSerious || code == .heartbeat))
    }

    @Test("a cause is one message, also if a consequence is slow to recover")
    mutating func cause() {
        var sender = Sender()
        let all = [make(.tunnelDown, "web"), make(.publicDown, "a.org"), make(.source, "blog"), make(.offline)]
        let list = update(all)
        #expect(list.shown.map(\.code) == [.offline] && list.hasOutage)
        #expect(list.shown[0].details.contains("a.org is off the Internet."))
        let messages = [(all, 400), ([all[2]], 200), ([all[2]], 200), ([], 60)].map { run(&sender, $0, for: $1) }
        #expect(
            messages == [
                ["phone: This home is offline."], ["phone: Solved: This home is offline."],
                ["phone: The source blog can't be deployed."], ["phone: The source blog works again."],
            ])
    }

    @Test("an outage is sent although its cause was sent long ago")
    mutating func escalation() {
        var sender = Sender()
        _ = run(&sender, [make(.notServing, "oak")], for: 100)
        let messages = run(&sender, [make(.notServing, "oak"), make(.noNodeServes), make(.addressDown)], for: 100)
        #expect(messages == ["phone: No Pi serves your site."])
    }

    @Test("an alert quotes no setting", arguments: [Condition.Code.settingsFile, .unknown, .source])
    mutating func confidential(code: Condition.Code) {
        let observed = AlertInventory().observations(of: update([make(code, "", "hunter2")]), earlier: [])
        #expect(observed.map { $0.detail.contains("hunter2") } == [code == .source])
    }

    @Test("a problem that turns into a worse one isn't solved until that one is")
    func superseded() {
        var (tracker, inventory) = (ConditionTracker(), AlertInventory())
        inventory.add(.app, ["shop", "wiki"])
        let degraded = AlertSubject(.appDegraded, "shop")
        let states = ["shop", "wiki"].map { app in
            let list = tracker.update(own: [Condition(.appDown, app, message: "")], delay: .seconds(30), at: .zero)
            return inventory.observations(of: list, earlier: [degraded]).first { $0.subject == degraded }?.state
        }
        #expect(states == [.unknown, .ok])
    }
}
