import Alerting
import Testing

@testable import ControlAPI
@testable import TestSupport

@Suite("What `bramble status` exits with")
struct ExitStatusTests {
    private let behind = "oak isn't serving the site, because it doesn't have the newest release yet."

    @Test(
        "the conditions decide",
        arguments: [
            ([Condition.Code](), 0), ([.nameTaken], 0), ([.releaseBehind, .joinRequest], 3),
            ([.releaseBehind, .heat], 1), ([.tunnelDown], 1),
        ])
    func conditions(codes: [Condition.Code], expected: Int) {
        var report = SampleReports.healthy
        report.conditions = codes.map { Condition($0, message: "") }
        #expect(report.exitStatus == expected)
        report.node.isDraining = true
        #expect(report.exitStatus == 1)
    }

    @Test("a condition of a newer version is read, and counts")
    func newerVersion() throws {
        let json = try JSONCoding.string(Condition(.nameTaken, message: ""))
        let newer = ["name_taken", "advice", "settings", "open"].reduce(json) { $0.replacing($1, with: "new") }
        let condition = try JSONCoding.decode(Condition.self, from: newer.utf8)
        #expect(condition.code == .unknown && condition.severity == .risk)
    }

    @Test("for an older daemon: 0 if all is well, 3 if a node only lacks a release, 1 if anything else is wrong")
    func status() {
        var report = SampleReports.healthy
        #expect(report.exitStatus == 0)
        (report.warnings, report.site.replicationProblems) = ([behind], [behind])
        #expect(report.exitStatus == 3)
        report.warnings.append("Member oak doesn't answer.")
        #expect(report.exitStatus == 1)
        report.warnings = []
        report.health = HealthStatus(serving: false, reasons: [behind])
        #expect(report.exitStatus == 3, "it is this node that lacks it")
        report.health.reasons.append("the store can't be read")
        #expect(report.exitStatus == 1)
    }

    @Test("an address without a holder is never well, even if the daemon gives no warning")
    func unheldAddress() {
        var report = SampleReports.healthy
        (report.floating[0].holderID, report.floating[0].holderName) = (nil, nil)
        #expect(report.exitStatus == 1)
    }
}
