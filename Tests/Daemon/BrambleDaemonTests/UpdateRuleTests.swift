import ClusterState
import ControlAPI
import Glibc
import Testing

@testable import BrambleDaemon

struct UpdateRuleTests {
    @Test(
        "the group may only look at an update, and other nodes can't control one",
        arguments: UpdateRequest.Action.allCases)
    func request(action: UpdateRequest.Action) {
        let request = UpdateRequest(action)
        #expect((request.refusal(of: .root) == nil) == (action != .local))
        #expect((request.refusal(of: .user(geteuid() + 1)) == nil) == (action == .status))
        #expect((request.refusal(of: .peer) == nil) == (action == .local))
    }

    @Test("only root decides where updates come from")
    func settings() {
        let edits = [SettingEdit(SettingKey(["update", "from"]), to: nil)]
        #expect(SettingPermissions.refusal(of: edits, by: 0) == nil)
        #expect(SettingPermissions.refusal(of: edits, by: geteuid() + 1) != nil)
    }
}
