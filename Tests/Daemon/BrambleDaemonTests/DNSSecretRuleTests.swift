import ClusterState
import ControlAPI
import Glibc
import Testing

@testable import BrambleDaemon

struct DNSSecretRuleTests {
    @Test(
        "only root decides which server gets the DNS secret",
        arguments: ["newer", "provider", "server", "names", "secret"])
    func server(key: String) {
        let edits = [SettingEdit(SettingKey(["dns", key]), to: nil)]
        #expect(SettingPermissions.refusal(of: edits, by: 0) == nil)
        #expect(
            (SettingPermissions.refusal(of: edits, by: geteuid() + 1) != nil) == ["provider", "server"].contains(key))
    }
}
