import Testing

@testable import ControlAPI
@testable import Maintenance
@testable import TestSupport

@Suite("The question before a restart or switching off")
struct PowerWarningTests {
    @Test("switching off always asks, and a restart only if it takes the site down")
    func warnings() {
        var report = SampleReports.healthy
        let plug = "To start pi-oak again, someone has to pull its plug and put it back."
        #expect(PowerWarning(.reboot, of: "pi-oak", in: report) == nil)
        #expect(PowerWarning(.poweroff, of: "pi-oak", in: report)?.text == plug)
        #expect(PowerWarning(.poweroff, of: "nobody", in: report) == nil)
        for index in report.cluster.members.indices {
            report.cluster.members[index].isDraining = report.cluster.members[index].name != "pi-oak"
        }
        let last = "pi-oak is the last node that serves the site. The site is down until it is back."
        #expect(PowerWarning(.reboot, of: "pi-oak", in: report)?.text == last)
        #expect(PowerWarning(.poweroff, of: "pi-oak", in: report)?.text == last + " " + plug)
        #expect(PowerWarning(.reboot, of: nil, in: report) == nil)
    }
}
