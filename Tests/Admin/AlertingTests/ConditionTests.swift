import Testing
import Wire

@testable import Alerting
@testable import DeploySources
@testable import Visitors

@Suite("The list of conditions")
struct ConditionTests {
    private static let oak = NodeID(high: 0, low: 2)
    private var tracker = ConditionTracker()
    private var dismissed = Dismissals()

    private func make(_ code: Condition.Code, _ subject: String = "", _ message: String = "Why.") -> Condition {
        Condition(code, subject, message: message)
    }

    private func time(_ seconds: Int) -> Instant { .zero.advanced(by: .seconds(seconds)) }

    private mutating func update(_ own: [Condition], peers: [Condition] = [], at seconds: Int = 0) -> ConditionList {
        tracker.update(own: own, peers: peers, dismissed: dismissed, delay: .seconds(30), at: time(seconds))
    }

    @Test(
        "each code has a short title, fits a record's name, and isn't its own cause", arguments: Condition.Code.allCases
    )
    func catalog(code: Condition.Code) {
        #expect(code.definition.title(for: "pi-oak").count <= 40)
        #expect("alert \(AlertSubject(code, String(repeating: "a", count: 48)).recordID)".utf8.count <= 76)
        var causes: Set = [code]
        for _ in Condition.Code.allCases {
            causes = Set(causes.flatMap { $0.definition.causes + $0.definition.ownCauses })
        }
        #expect(causes.isEmpty)
    }

    @Test("a node's fault hides only that node's consequences")
    mutating func ownCause() {
        let list = update([make(.cardFull, "a"), make(.releaseBehind, "a"), make(.releaseBehind, "b")])
        #expect(list.shown.map(\.id.recordID) == ["release_behind b", "card_full a"])
    }

    @Test("dismissed advice returns when it explains an outage")
    mutating func dismissal() {
        let advice = make(.portForwarding)
        dismissed.set(advice.id, isDismissed: true)
        let (quiet, loud) = (update([advice]), update([advice, make(.publicDown, "a.org")]))
        #expect(quiet.shown.map(\.isDismissed) == [true] && quiet.warnings.isEmpty)
        #expect(loud.shown.map(\.isDismissed) == [false] && loud.hasOutage)
    }

    @Test("reports of one problem are merged and dated, and an expected one shows when its alert is due")
    mutating func age() {
        let own = [
            make(.accessLog, "", "One."), make(.accessLog, "", "Two."), make(.tunnelDown).with(\.isExpected, true),
        ]
        let (first, later) = (update(own, peers: [make(.accessLog)], at: 5), update(own, at: 65))
        #expect(first.shown.map(\.details) == ["One. Two."] && first.warnings == ["One.", "Two."])
        #expect(later.shown.map(\.sinceSeconds) == [60, 60])
        _ = update([], at: 66)
        let again = update(own, at: 67)
        #expect(again.shown.map(\.sinceSeconds) == [0])
    }

    @Test("the light is on for the node's own problems and the cluster's")
    mutating func light() {
        let cases = [
            make(.heat, "\(Self.oak)"), make(.tunnelDown), make(.heat, "other"), make(.nameTaken), make(.addressDown),
        ]
        let lit = cases.map { update([$0]).needsAttention(on: Self.oak) }
        #expect(lit == [true, true, false, false, false])
    }

    @Test("a name never becomes shell syntax", arguments: ["a; reboot", "--help", "$(id)", ""])
    func command(name: String) {
        #expect(
            Condition(.nodeGone, "3f2a91bc00", name: name, message: "").fix.command == "sudo bramble forget 3f2a91bc")
    }

    @Test("peers get lasting local conditions, and drop them when they end or aren't repeated")
    mutating func gossip() throws {
        var (sender, receiver, counts) = (ConditionGossip(), ConditionGossip(), [Int]())
        let own = [make(.accessLog, "", String(repeating: "é\u{1B}", count: 900)), make(.source, "blog")]
        for (second, conditions) in [(0, own), (3, own), (4, []), (5, own), (8, own)] {
            for message in sender.update(update(conditions, at: second), hasPeers: true, at: time(second)) {
                var writer = ByteWriter()
                message.write(to: &writer)
                var reader = ByteReader(writer.bytes)
                receiver.receive(try .init(from: &reader), from: Self.oak, at: time(second))
            }
            counts.append(receiver.conditions(of: Self.oak, named: "oak").count)
        }
        #expect(counts == [0, 1, 0, 0, 1])
        #expect(receiver.conditions(of: Self.oak, named: "oak")[0].details.hasPrefix("oak says: é é "))
        let sent = [30, 60].map { receiver.update(ConditionList(), hasPeers: true, at: time($0)).count }
        #expect(sent == [1, 0] && receiver.conditions(of: Self.oak, named: "oak").isEmpty)
    }
}
