import Membership
import Testing
import Wire

@testable import NodeCore

struct CablePreferenceTests {
    private func peer(_ number: UInt64, reportsMedium: Bool) -> MembershipView.Peer {
        var info = MemberInfo(name: "pi")
        info.reportsMedium = reportsMedium
        let session = Session(node: NodeID(high: 0, low: number), bootCounter: 1, salt: 1)
        return .init(
            Member(
                session: session, address: nil, state: .alive,
                incarnation: Incarnation(bootCounter: 1, salt: 1, counter: 0), info: info, since: .zero))
    }

    @Test("an older version is no successor, and nothing moves that it would move back", arguments: [false, true])
    func olderVersion(spreadsAddresses: Bool) {
        let peers = [peer(1, reportsMedium: false), peer(2, reportsMedium: true)]
        var preference = CablePreference()
        _ = preference.update(peers, spreadsAddresses: spreadsAddresses, at: .zero)
        let due = preference.update(peers, spreadsAddresses: spreadsAddresses, at: .zero.advanced(by: .seconds(30)))
        #expect(due == (spreadsAddresses ? [] : [peers[1].node]))
    }
}
