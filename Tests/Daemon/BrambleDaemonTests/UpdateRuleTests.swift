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
        let request = ControlRequest.update(UpdateRequest(action))
        #expect(RootOnlyRule.refusal(of: request, by: 0, settings: nil) == nil)
        #expect((RootOnlyRule.refusal(of: request, by: geteuid() + 1, settings: nil) == nil) == (action == .status))
        #expect(RemoteRequestPolicy.allows(request) == (action == .local))
    }

    @Test("only root decides where updates come from")
    func settings() {
        let edits = [SettingEdit(SettingKey(["update", "from"]), to: nil)]
        #expect(RootOnlyRule.refusal(of: edits, by: 0) == nil)
        #expect(RootOnlyRule.refusal(of: edits, by: geteuid() + 1) != nil)
    }
}
