import ControlAPI
import Membership
import NodeCore
import Testing
import VRRP
import Wire

@testable import Telemetry

@Suite("Which events of the node are logged")
struct NodeEventTranslatorTests {
    /// One node's translator and member list.
    private struct Observer {
        let number: Int
        var translator = NodeEventTranslator()
        var isLinkDown = false
        var members: [Member]

        init(number: Int, count: Int = 3) {
            self.number = number
            members = (0..<count).map { index in
                Member(
                    session: Session(node: NodeID(high: 1, low: UInt64(index)), bootCounter: 1, salt: 5), address: nil,
                    state: .alive, incarnation: Incarnation(bootCounter: 1, salt: 5, counter: 0),
                    info: MemberInfo(name: "n\(index)"), since: .zero)
            }
        }

        mutating func see(_ event: Event) -> LoggedEvent? {
            let (own, id) = (members[number], UInt64(number))
            let output = translator.translate(
                event, own: own.id, name: own.info.name, members: members, isLinkDown: isLinkDown, newID: id)
            switch output {
            case .own(let event), .observed(let event): return event
            case nil: return nil
            }
        }

        mutating func see(_ index: Int, become state: Member.State, counter: UInt32 = 0) -> LoggedEvent? {
            let before = members[index].state
            (members[index].state, members[index].incarnation.counter) = (state, counter)
            return see(.memberChanged(members[index], before: before))
        }
    }

    @Test("all nodes give a death and a return the same ID, and the next death another")
    func sameIDs() throws {
        var (first, other) = (Observer(number: 0), Observer(number: 1))
        #expect(first.see(2, become: .suspect) == nil)
        let gone = first.see(2, become: .dead)
        #expect(gone?.text == "n2 no longer answers." && gone?.level == .warning)
        #expect(other.see(2, become: .dead) == gone)
        let back = first.see(2, become: .alive, counter: 1)
        #expect(back?.text == "n2 is back." && back?.id != gone?.id)
        #expect(other.see(2, become: .alive, counter: 2) == back)
        let again = first.see(2, become: .left, counter: 2)
        #expect(again?.text == "n2 has stopped." && again?.id != gone?.id)
    }

    @Test("a refuted suspicion is no event")
    func refuted() {
        var observer = Observer(number: 0)
        #expect(observer.see(1, become: .suspect) == nil)
        #expect(observer.see(1, become: .alive, counter: 1) == nil)
    }

    @Test("a node that may be cut off doesn't blame the others")
    func cutOff() {
        var observer = Observer(number: 0)
        _ = observer.see(2, become: .dead)
        #expect(observer.see(1, become: .dead)?.text == "n0 can't reach n1.")
        #expect(observer.see(1, become: .alive, counter: 1)?.text == "n0 reaches n1 again.")
    }

    @Test("a node that is unplugged logs one event, and one when it is back", arguments: [3, 50])
    func unplugged(count: Int) {
        var observer = Observer(number: 0, count: count)
        observer.isLinkDown = true
        var ids = Set<UInt64>()
        for counter: UInt32 in [0, 1] {
            _ = observer.see(2, become: .suspect, counter: counter)
            let gone = Set((1..<count).compactMap { observer.see($0, become: .dead, counter: counter) })
            #expect(gone.map(\.text) == ["n0 can't reach several nodes."])
            let back = Set((1..<count).compactMap { observer.see($0, become: .alive, counter: counter + 1) })
            #expect(back.map(\.text) == ["n0 reaches other nodes again."])
            ids.formUnion(gone.union(back).map(\.id))
        }
        #expect(ids.count == 4)
    }

    @Test("nodes that die long after each other have an event each")
    func separateDeaths() {
        var observer = Observer(number: 0, count: 4)
        let texts = (1...3).map { index in
            observer.members[index].since = second(100 * index)
            return observer.see(index, become: .dead)?.text
        }
        #expect(texts == ["n1 no longer answers.", "n0 can't reach n2.", "n0 can't reach n3."])
    }

    @Test("a takeover is a warning only if a leader has failed")
    func takeovers() {
        var observer = Observer(number: 0)
        let address = FloatingAddress(ip: .v4(0x0A00_0064), virtualRouterID: 1)
        func takeOver(_ reason: TransitionReason) -> Event { .transition(address, from: .backup, to: .active, reason) }
        let first = observer.see(takeOver(.activeSilent))
        #expect(first?.text == "n0 has taken 10.0.0.100." && first?.level == .info)
        _ = observer.see(.holderChanged(address, observer.members[1].id))
        #expect(observer.see(takeOver(.tookOver))?.level == .info)
        _ = observer.see(.holderChanged(address, observer.members[2].id))
        _ = observer.see(.holderChanged(address, nil))
        let failover = observer.see(takeOver(.activeSilent))
        #expect(failover?.text == "n0 has taken over 10.0.0.100 from n2, which had gone silent.")
        #expect(failover?.level == .warning)
    }
}
