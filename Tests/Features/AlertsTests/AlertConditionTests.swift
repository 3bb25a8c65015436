import ClusterState
import Settings
import Testing
import Wire

@testable import Alerting
@testable import Alerts
@testable import Membership

@Suite("The conditions of nodes and homes, and the records of alerts")
struct AlertConditionTests {
    private let id = NodeID(high: 0, low: 2)

    private func write<Value>(_ value: Value, named name: String, to records: inout SharedRecords)
    where Value: RecordValue {
        var writer = ByteWriter()
        value.write(to: &writer)
        _ = records.set(name, to: writer.bytes, by: id)
    }

    private func states(
        _ state: Member.State, records: SharedRecords = SharedRecords(), isForgotten: Bool = false
    ) -> [Condition.Code: AlertObservation.State] {
        var info = MemberInfo(name: "oak")
        info.isForgotten = isForgotten
        let member = Member(
            session: Session(node: id, bootCounter: 1, salt: 0), address: nil, state: state,
            incarnation: Incarnation(bootCounter: 1, salt: 0, counter: 0), info: info, since: .zero)
        var (tracker, inventory) = (ConditionTracker(), AlertInventory())
        inventory.add([member], unseen: [], records: records)
        let own = KnownNode.all([member], unseen: [], records: records).flatMap { $0.conditions(presentCount: 1) }
        let earlier = [Condition.Code.nodeGone, .heat, .cardFailing].map { AlertSubject($0, "\(id)") }
        let observed = inventory.observations(of: tracker.update(own: own, delay: .zero, at: .zero), earlier: earlier)
        return Dictionary(uniqueKeysWithValues: observed.map { ($0.subject.kind, $0.state) })
    }

    @Test(
        "a dead node fails at once and a stopped one later, unless it is drained or forgotten")
    func nodes() {
        #expect(
            Member.State.allCases.map { states($0)[.nodeGone] } == [.ok, .unknown, .failing, .failing(delayFactor: 10)])
        var drained = SharedRecords()
        write(NodeDrain(isDrained: true), named: "drained \(id)", to: &drained)
        #expect([Member.State.dead, .left].allSatisfy { states($0, records: drained).isEmpty })
        #expect(states(.left, isForgotten: true).isEmpty)
    }

    @Test("the heartbeat goes on when a node with a failing card is drained and taken away")
    func takenAway() {
        var (records, sender) = (SharedRecords(), Sender())
        func run(_ state: Member.State) -> [String] {
            sender.conditions = []
            for (kind, condition) in states(state, records: records) { sender.set("oak", condition, kind: kind) }
            return sender.run(60)
        }
        write(HardwareProblems([.cardFailing]), named: "hardware \(id)", to: &records)
        #expect(run(.alive).count == 1)
        #expect(!sender.scheduler.isAllWell(sender.ledger))
        write(NodeDrain(isDrained: true), named: "drained \(id)", to: &records)
        #expect(run(.left).isEmpty)
        #expect(sender.scheduler.isAllWell(sender.ledger))
    }

    @Test("each hardware problem has its alert, while the node is alive", arguments: HardwareProblem.allCases)
    func hardware(problem: HardwareProblem) {
        var records = SharedRecords()
        write(HardwareProblems([problem]), named: "hardware \(id)", to: &records)
        #expect(states(.alive, records: records).filter { $0.value != .ok }.map(\.key.rawValue) == [problem.rawValue])
        #expect(states(.dead, records: records).filter { $0.value != .unknown }.map(\.key) == [.nodeGone])
    }

    @Test(
        "exactly one of the remaining homes reports one that is gone, and then that it is back", arguments: 0..<4,
        [true, false])
    func homes(gone: Int, isBack: Bool) {
        // Home 1 only follows, and has no shared targets.
        let reporters = [0, 2, 3].filter { own in
            let homes = (0..<4).map {
                ObservedHome(
                    id: "\($0)", name: "", isOwn: $0 == own, isReachable: isBack || $0 != gone, sendsAlerts: $0 != 1)
            }
            var inventory = AlertInventory()
            inventory.add(homes)
            return inventory.observations(of: ConditionList(), earlier: [AlertSubject(.homeGone, "\(gone)")])
                .contains { !$0.isReportedElsewhere }
        }
        #expect(reporters == [gone == 0 ? 2 : 0])
    }

    @Test("the stored format of the records stays readable, and kinds of a newer version are left alone")
    func storedFormat() {
        var records = SharedRecords()
        _ = records.set("alert node_gone 2a", to: [2, 1, 0x61, 2, 0x62, 0x63, 0xFF], by: id)
        _ = records.set("alert access_log ", to: [1, 1, 0x61], by: id)
        _ = records.set("alert flood cellar", to: [1, 1, 0x61], by: id)
        _ = records.set("alert-failure bc", to: [3, 0x4E, 0x6F, 0x2E], by: id)
        var reader = ByteReader([1, 12] + Array("name_taken a".utf8))
        #expect((try? Dismissals(from: &reader))?.contains(AlertSubject(.nameTaken, "a")) == true)
        let ledger = AlertLedger(records)
        #expect(ledger.subjects == [AlertSubject(.nodeGone, "2a"), AlertSubject(.accessLog, "")])
        #expect(ledger[AlertSubject(.nodeGone, "2a")] == ["a", "bc"] && ledger.failures == ["bc": "No."])
        var writer = ByteWriter()
        AlertReceipt(targets: ["bc", "a"]).write(to: &writer)
        #expect(writer.bytes == [2, 1, 0x61, 2, 0x62, 0x63])
    }

    @Test("addresses in the own network count as local")
    func localTargets() {
        let local = [
            "http://192.168.1.9:8123/a", "http://ha.local/a?b", "http://nas", "http://[fd00::1]/", "http://a.lan?b.org",
        ]
        #expect(local.allSatisfy { AlertTarget(url: $0).isLocal })
        #expect(!["https://ntfy.sh/a.local", "https://203.0.113.7/", ""].contains { AlertTarget(url: $0).isLocal })
    }
}
