import ClusterState
import ControlAPI
import Glibc
import Testing

@testable import BrambleDaemon

struct UpdateRuleTests {
    @Test("only root decides where updates come from")
    func settings() {
        let edits = [SettingEdit(SettingKey(["update", "from"]), to: nil)]
        #expect(SettingPermissions.refusal(of: edits, by: 0) == nil)
        #expect(SettingPermissions.refusal(of: edits, by: geteuid() + 1) != nil)
    }
}
