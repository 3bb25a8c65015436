import Alerting
import Testing

@testable import BrambleDaemon
@testable import ControlAPI
@testable import Settings
@testable import TestSupport

struct StatusBuilderTests {
    @Test("a daemon that can't start reports why")
    func waiting() {
        var expected = SampleReports.startupBlocked
        expected.core.node.version = Version.full
        let message = "It is not serving: \(expected.health.reasons[0])."
        expected.conditions = [Condition(.notServing, name: "pi-oak", message: message)]
        #expect(StatusBuilder.notRunningReport(expected.health.reasons, Configuration(nodeName: "pi-oak")) == expected)
    }
}
