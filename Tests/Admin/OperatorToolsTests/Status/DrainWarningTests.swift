import Testing

@testable import ControlAPI
@testable import OperatorTools
@testable import TestSupport

@Suite("What becomes of the site when a node goes out of service")
struct DrainWarningTests {
    /// Three nodes, of which these serve; the others are drained.
    private func report(serving: [String]) -> StatusReport {
        var report = SampleReports.healthy
        for index in report.cluster.members.indices {
            report.cluster.members[index].isDraining = !serving.contains(report.cluster.members[index].name)
        }
        return report
    }

    @Test("as long as another node serves, nothing is lost", arguments: [nil, "pi-oak", "pi-ash", "nobody"])
    func harmless(name: String?) {
        #expect(DrainWarning(of: name, in: SampleReports.healthy) == nil)
        #expect(DrainWarning(of: name, in: report(serving: ["pi-elm", "pi-oak"])) == nil)
    }

    @Test(
        "the last one takes the site down, whichever is asked, and that is said in plain words",
        arguments: [(nil, "pi-elm", "bramble resume"), ("b04e", "pi-ash", "bramble resume pi-ash")]
            as [(String?, String, String)])
    func last(name: String?, title: String, command: String) throws {
        let text = try #require(DrainWarning(of: name, in: report(serving: [title]))).text
        #expect(
            text.hasPrefix(
                "\(title) is the last node that serves the site. Without it, visitors can't reach the site at "
                    + "192.168.1.250 until you run `\(command)`."))
        #expect(text.contains(" are already out of service. To keep the site up, first run `bramble resume pi-"))
        #expect(DrainWarning(of: "pi-oak", in: report(serving: [title])) == nil, "that one does not serve")
    }

    @Test("of several addresses none leads to the site")
    func addresses() throws {
        var report = report(serving: ["pi-elm"])
        report.floating.append(report.floating[0])
        report.floating[1].address = "192.168.1.251"
        let text = try #require(DrainWarning(of: nil, in: report)).text
        #expect(text.contains("visitors can't reach the site at 192.168.1.250 or 192.168.1.251 until you run"))
    }

    @Test("dead nodes and those that cannot serve are no help, and load balancers lose the site, too")
    func others() throws {
        var report = SampleReports.healthy
        report.cluster.members[0].state = .dead
        report.cluster.members[2].isServing = false
        report.floating = []
        let text = try #require(DrainWarning(of: nil, in: report)).text
        #expect(
            text
                == "pi-elm is the last node that serves the site. Without it, load balancers can't send visitors to "
                + "any node until you run `bramble resume`.")
    }
}
