import ControlAPI
import Membership
import NodeCore
import Telemetry
import Testing
import VRRP
import Wire

@Suite("Which events of the node are logged")
struct NodeEventTranslatorTests {
    /// One node's translator and member list.
    private struct Observer {
        let number: Int
        var translator = NodeEventTranslator()
        var members = (0..<3).map { index in
            Member(
                session: Session(node: NodeID(high: 1, low: UInt64(index)), bootCounter: 1, salt: 5), address: nil,
                state: .alive, incarnation: Incarnation(bootCounter: 1, salt: 5, counter: 0),
                info: MemberInfo(name: "n\(index)"), since: .zero)
        }

        mutating func see(_ event: Event) -> LoggedEvent? {
            let (own, id) = (members[number], UInt64(number))
            switch translator.translate(event, own: own.id, name: own.info.name, members: members, newID: id) {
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
        _ = observer.see(2, become: .suspect)
        #expect(observer.see(1, become: .dead)?.text == "n0 can't reach n1.")
        #expect(observer.see(1, become: .alive, counter: 1)?.text == "n0 reaches n1 again.")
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
