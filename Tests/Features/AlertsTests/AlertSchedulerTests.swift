import Alerting
import Testing
import Wire

@testable import Alerts

@Suite("Which alerts are sent, and when")
struct AlertSchedulerTests {
    @Test("a failure is reported once after the delay, and so is its end")
    func goneAndBack() {
        var sender = Sender()
        sender.set("oak", .failing)
        #expect(sender.run(30) == [] && sender.scheduler.isAllWell(sender.ledger))
        #expect(sender.run(600) == ["phone: oak is gone."] && !sender.scheduler.isAllWell(sender.ledger))
        sender.set("oak", .ok)
        #expect(sender.run(30) == [])
        #expect(sender.run(600) == ["phone: oak is back."])
        #expect(sender.ledger == AlertLedger() && sender.scheduler.isAllWell(sender.ledger))
    }

    @Test("an available version is announced once, isn't urgent, and doesn't stop the heartbeat")
    func notice() throws {
        var sender = Sender()
        let available = try #require(Condition.Code(rawValue: "update_available"))
        sender.set("2.0", .failing, kind: available)
        #expect(sender.run(600) == ["phone: Version 2.0 is available."] && sender.scheduler.isAllWell(sender.ledger))
        #expect(!AlertMessage([Alert(sender.conditions[0], .raised)], home: nil).isUrgent)
        sender.conditions = []
        #expect(sender.run(600) == [] && sender.ledger == AlertLedger())
    }

    @Test("restarts aren't reported, but one that doesn't end is")
    func restart() {
        var sender = Sender()
        for _ in 0..<5 {
            sender.set("oak", .failing(delayFactor: 10))
            #expect(sender.run(200) == [])
            sender.set("oak", .ok)
            #expect(sender.run(60) == [])
        }
        sender.set("oak", .failing(delayFactor: 10))
        #expect(sender.run(320) == ["phone: oak is gone."])
    }

    @Test("short failures in quick succession add up to one alert")
    func shortFailures() {
        var (sender, messages) = (Sender(), [String]())
        for index in 0..<400 {
            sender.set("oak", index.isMultiple(of: 2) ? .failing : .ok)
            messages += sender.run(3)
        }
        #expect(messages == ["phone: oak is gone."])
    }

    @Test("hours of flapping take six messages, and the heartbeat stays silent")
    func flapping() {
        var (sender, messages) = (Sender(), [String]())
        for index in 0..<36 {
            sender.set("oak", index.isMultiple(of: 2) ? .failing : .ok)
            messages += sender.run(300)
        }
        #expect(messages.count == 5 && !sender.scheduler.isAllWell(sender.ledger))
        #expect(sender.run(1800) == ["phone: oak is back."])
    }

    @Test("what happens at about the same time shares a message, most severe first")
    func grouping() {
        var sender = Sender()
        sender.set("shop", .failing, kind: .appDown)
        sender.run(3)
        sender.set("oak", .failing)
        #expect(sender.run(600) == ["phone: oak is gone. The app shop is down."])
    }

    @Test("a failing target is retried with backoff, and doesn't hold up the other")
    func retry() {
        var sender = Sender()
        sender.targets.append(AlertTarget(name: "chat", url: "https://example.org/chat"))
        sender.errors["chat"] = DeliveryError("No.")
        sender.set("oak", .failing)
        #expect(sender.run(1000) == ["phone: oak is gone."] && sender.ledger.failures == ["chat": "No."])
        let times = sender.attempts["chat", default: []]
        #expect(zip(times.dropFirst(), times).map { $0 - $1 } == [5, 10, 20, 40, 80, 160, 300, 300])
        sender.errors = [:]
        #expect(sender.run(300) == ["chat: oak is gone."] && sender.ledger.failures.isEmpty)
    }

    @Test("a failing target is reported to the others only, and a failing heartbeat goes on")
    func deliveryFailures() {
        var sender = Sender()
        sender.targets.append(AlertTarget(name: "chat", url: "https://example.org/chat"))
        sender.set("", .failing, kind: .heartbeat)
        #expect(sender.run(100).count == 2 && sender.scheduler.isAllWell(sender.ledger))
        sender.set("chat", .failing, kind: .alertDelivery)
        #expect(
            sender.run(100) == ["phone: Alerts to chat don't arrive."] && !sender.scheduler.isAllWell(sender.ledger))
    }

    @Test("the pause that a target asks for is kept, until its settings change")
    func retryAfter() {
        var sender = Sender()
        sender.errors["phone"] = DeliveryError("Slow down.", retryAfter: .seconds(900))
        sender.set("oak", .failing)
        sender.run(1000)
        #expect(sender.attempts["phone"] == [36, 936])
        (sender.errors, sender.targets[0].url) = ([:], "https://example.org/other")
        #expect(sender.run(1) == ["phone: oak is gone."])
    }

    @Test(
        "a target hears later of what it has missed, but not of homes, because this one was offline",
        arguments: [(Condition.Code.nodeGone, ["phone: Earlier: oak is gone. Now: oak is back."]), (.homeGone, [])])
    func missed(kind: Condition.Code, expected: [String]) {
        var sender = Sender()
        sender.errors["phone"] = DeliveryError("No.")
        sender.set("oak", .failing, kind: kind)
        sender.run(100)
        sender.set("oak", .ok, kind: kind)
        sender.errors = [:]
        #expect(sender.run(600) == expected && sender.ledger == AlertLedger())
    }

    @Test("a home that was offline reports another only if the link doesn't come back", arguments: [true, false])
    func offline(linkReturns: Bool) {
        var sender = Sender()
        sender.errors["phone"] = DeliveryError("No.", isUnreachable: true)
        sender.set("cabin", .failing, kind: .homeGone)
        sender.run(45)
        sender.errors = [:]
        #expect(sender.run(60) == [])
        if linkReturns { sender.set("cabin", .ok, kind: .homeGone) }
        #expect(sender.run(600) == (linkReturns ? [] : ["phone: The link to \"cabin\" is down."]))
    }

    @Test("an outage that ends just before the alert about another home is not reported, and delays no other alert")
    func shortOutage() {
        var sender = Sender()
        sender.errors["phone"] = DeliveryError("No.", isUnreachable: true)
        sender.set("cabin", .failing(delayFactor: 4), kind: .homeGone)
        sender.run(115)
        sender.errors = [:]
        #expect(sender.run(60) == [])
        sender.set("cabin", .ok, kind: .homeGone)
        sender.set("oak", .failing)
        #expect(sender.run(40) == ["phone: oak is gone."])
        #expect(sender.run(600) == [] && sender.ledger.failures.isEmpty)
    }

    @Test("a home that is online reports another one in time, after one probe")
    func online() {
        var sender = Sender()
        sender.set("cabin", .failing(delayFactor: 4), kind: .homeGone)
        #expect(sender.run(130) == ["phone: The link to \"cabin\" is down."])
        #expect(sender.run(600) == [] && sender.attempts["phone"]?.count == 2)
    }

    @Test("a new sender repeats nothing, and sends what is left")
    func failover() {
        var sender = Sender()
        sender.targets.append(AlertTarget(name: "chat", url: "https://example.org/chat"))
        sender.errors["chat"] = DeliveryError("No.")
        sender.set("oak", .failing)
        sender.run(100)
        sender.failOver()
        sender.errors = [:]
        #expect(sender.run(5) == [] && !sender.scheduler.isAllWell(sender.ledger) && !sender.ledger.failures.isEmpty)
        #expect(sender.run(100) == ["chat: oak is gone."])
        sender.failOver()
        sender.set("oak", .ok)
        #expect(sender.run(100) == ["phone: oak is back.", "chat: oak is back."])
    }

    @Test("an unknown state keeps an alert, and a subject or target that is removed ends it silently")
    func removal() {
        var sender = Sender()
        for name in ["elm", "oak"] { sender.set(name, .failing) }
        sender.run(100)
        sender.set("oak", .unknown)
        sender.conditions.removeAll { $0.name == "elm" }
        #expect(sender.run(100) == [] && sender.ledger != AlertLedger())
        var withoutTarget = sender
        withoutTarget.targets = []
        sender.conditions = []
        #expect(sender.run(100) + withoutTarget.run(1) == [] && sender.scheduler.isAllWell(sender.ledger))
        #expect(sender.ledger == AlertLedger() && withoutTarget.ledger == AlertLedger())
    }

    @Test("what another home reports goes only to local targets, and isn't repeated when that home is gone too")
    func reportedElsewhere() {
        var sender = Sender()
        sender.targets.append(AlertTarget(name: "house", url: "http://192.168.1.9:8123/api/webhook/x"))
        sender.set("cabin", .failing, kind: .homeGone)
        sender.conditions[0].isReportedElsewhere = true
        #expect(sender.run(100) == ["house: The link to \"cabin\" is down."])
        sender.conditions[0].isReportedElsewhere = false
        #expect(sender.run(100) == [])
        sender.set("cabin", .ok, kind: .homeGone)
        #expect(sender.run(100) == ["phone: The link to \"cabin\" is back.", "house: The link to \"cabin\" is back."])
    }

    @Test("the heartbeat pings at its interval while all is well, and reports the third failure in a row")
    func heartbeat() {
        var (heartbeat, ledger, pings) = (Heartbeat(interval: .seconds(30)), AlertLedger(), [Int]())
        for second in 0..<400 {
            let now = Instant.zero.advanced(by: .seconds(second))
            guard heartbeat.start(isAllWell: !(40..<100).contains(second), at: now) else { continue }
            pings.append(second)
            let error = DeliveryError("No.", retryAfter: second == 160 ? .seconds(200) : nil)
            heartbeat.finish(error: (100...160).contains(second) ? error : nil, ledger: &ledger, at: now)
            #expect(ledger.failures == (second == 160 ? ["heartbeat": "No."] : [:]))
        }
        #expect(pings == [0, 30, 100, 130, 160, 360, 390])
    }
}
