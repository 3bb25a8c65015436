import Testing
import Wire

@testable import BrambleDaemon
@testable import Membership

@Test("publishing waits for the site status of a new member, but not of one that is off or too old")
func pendingSiteStatus() {
    let id = NodeID(high: 1, low: 1)
    func isPending(_ state: Member.State, replicatesSite: Bool = true, reported: [NodeID] = []) -> Bool {
        var info = MemberInfo(name: "n1")
        info.replicatesSite = replicatesSite
        let member = Member(
            session: Session(node: id, bootCounter: 1, salt: 1), address: nil, state: state,
            incarnation: Incarnation(bootCounter: 1, salt: 1, counter: 0), info: info, since: .zero)
        return LaggingNodes.isStatusPending(of: [member], reported: reported)
    }
    #expect(isPending(.alive))
    #expect(!isPending(.alive, reported: [id]))
    #expect(!isPending(.alive, replicatesSite: false))
    #expect(!isPending(.dead) && !isPending(.left))
}
