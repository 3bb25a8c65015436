import Testing

@testable import BrambleDaemon
@testable import ControlAPI
@testable import Settings
@testable import TestSupport

struct StatusBuilderTests {
    @Test("a daemon that can't start reports why")
    func waiting() {
        let expected = SampleReports.startupBlocked
        #expect(StatusBuilder.notRunningReport(expected.health.reasons, Configuration(nodeName: "pi-oak")) == expected)
    }
}
