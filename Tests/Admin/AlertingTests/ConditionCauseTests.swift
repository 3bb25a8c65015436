import Testing
import Wire

@testable import Alerting
@testable import Apps
@testable import Visitors

@Suite("Causes over time")
struct ConditionCauseTests {
    @Test("a spare tunnel that has long been down hides no new outage", arguments: [(60, 1), (3600, 2)])
    func oldCause(seconds: Int, count: Int) {
        var tracker = ConditionTracker()
        let all = [Condition(.tunnelDown, "spare", message: ""), Condition(.publicDown, "example.org", message: "")]
        _ = tracker.update(own: [all[0]], delay: .seconds(30), at: .zero)
        let list = tracker.update(own: all, delay: .seconds(30), at: Instant.zero.advanced(by: .seconds(seconds)))
        #expect(list.shown.count == count)
    }
}
