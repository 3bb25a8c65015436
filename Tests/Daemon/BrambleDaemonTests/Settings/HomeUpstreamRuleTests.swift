import Balancing
import Membership
import Settings
import Testing
import Wire

@testable import BrambleDaemon

@Suite("A home as backup, with nodes of an older version")
struct HomeUpstreamRuleTests {
    private func member(_ state: Member.State = .alive, sharesSettings: Bool = true, isCurrent: Bool = false) -> Member
    {
        var info = MemberInfo(name: "pi2")
        (info.sharesSettings, info.canBeWorker) = (sharesSettings, isCurrent)
        return Member(
            session: Session(node: NodeID(high: 0, low: 2), bootCounter: 1, salt: 1), address: nil, state: state,
            incarnation: Incarnation(bootCounter: 1, salt: 1, counter: 0), info: info, since: .zero)
    }

    private func apps(_ backups: AppBackup...) -> [Configuration.App] {
        var app = Configuration.App()
        (app.name, app.backups) = ("shop", backups)
        return [app]
    }

    @Test("nodes that are current, absent, or only read their own file don't count")
    func unaffectedNodes() {
        #expect(HomeUpstreamRule([member(isCurrent: true), member(.left), member(sharesSettings: false)]) == nil)
    }

    @Test("the setting is refused if it is new, and gets a warning if it is in force")
    func olderNode() throws {
        let rule = try #require(HomeUpstreamRule([member()]))
        let (plain, linked) = (apps(.server(try #require(WebOrigin("https://example.org")))), apps(.home("parents")))
        let refusal = try #require(rule.refusal(changing: plain, to: linked))
        #expect(refusal.hasPrefix("pi2.") && refusal.contains("the app shop"))
        #expect(rule.refusal(changing: linked, to: linked) == nil && rule.refusal(changing: [], to: plain) == nil)
        #expect(rule.conditions(linked).count == 1 && rule.conditions(plain).isEmpty)
    }
}
