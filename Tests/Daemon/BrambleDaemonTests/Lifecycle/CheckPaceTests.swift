import NodeCore
import Testing

@testable import BrambleDaemon

struct CheckPaceTests {
    @Test(
        "only a node that starts is checked at short intervals",
        arguments: [
            ([], SelfCheckLoop.interval), ([.starting], SelfCheckLoop.startupInterval),
            ([.noSite("no directory"), .starting], SelfCheckLoop.startupInterval),
            ([.noSite("no directory")], SelfCheckLoop.interval),
            ([.httpUnanswered("port in use"), .storeUnreadable("bad card")], SelfCheckLoop.interval),
        ] as [([Health.Reason], Duration)])
    func pace(reasons: [Health.Reason], pause: Duration) {
        #expect(
            SelfCheckLoop.delay(after: SelfCheckResult(reasons: reasons, release: 0, provesLiveness: true)) == pause)
    }
}
