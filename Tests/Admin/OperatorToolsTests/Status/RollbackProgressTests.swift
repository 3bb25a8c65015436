import Testing

@testable import ControlAPI
@testable import OperatorTools
@testable import TestSupport

@Suite("Which nodes have confirmed a rollback")
struct RollbackProgressTests {
    @Test("a member that the command doesn't wait for is named until it reports the release")
    func unconfirmed() {
        var report = SampleReports.healthy
        report.site.number = 5
        for index in report.cluster.members.indices { report.cluster.members[index].releaseNumber = 5 }
        #expect(report.core.isLive(release: 5) && report.core.unconfirmedNodeNames(release: 5).isEmpty)

        report.cluster.members[0].state = .suspect
        report.cluster.members[0].releaseNumber = 4
        report.cluster.members[2].releaseNumber = nil
        #expect(report.core.isLive(release: 5))
        #expect(report.core.unconfirmedNodeNames(release: 5) == ["pi-oak", "pi-ash"])
    }
}
