import ClusterState
import ControlAPI
import Glibc
import Testing

@testable import BrambleDaemon

struct AccessRuleTests {
    @Test(
        "only root makes or ends an admin",
        arguments: [
            (.access(.setPassword(role: .admin, hash: "x")), true),
            (.access(.setPassword(role: .admin, hash: nil)), true),
            (.access(.setFirstPassword(hash: "x")), true),
            (.access(.signOut(session: 1, role: .admin, expiry: 1)), true),
            (.newToken(name: "a", digest: "", scope: .admin), true), (.newToken(name: "a", digest: ""), false),
            (.newToken(name: "a", digest: "", scope: .read), false),
            (.access(.setPassword(role: .read, hash: "x")), false),
        ] as [(ControlRequest, Bool)])
    func rootOnly(request: ControlRequest, needsRoot: Bool) {
        #expect(RootOnlyRule.refusal(of: request, by: 0, settings: nil) == nil)
        #expect((RootOnlyRule.refusal(of: request, by: geteuid() + 1, settings: nil) != nil) == needsRoot)
        #expect(!RemoteRequestPolicy.allows(request))
    }
}
