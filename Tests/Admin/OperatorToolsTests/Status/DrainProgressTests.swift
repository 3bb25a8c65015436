import Testing

@testable import ControlAPI
@testable import OperatorTools
@testable import TestSupport

@Suite("What people are told while a node goes out of service")
struct DrainProgressTests {
    private func text(_ change: (inout StatusReport) -> Void) throws -> String {
        var report = SampleReports.healthy
        change(&report)
        return try #require(DrainProgress(of: SampleReports.oak, in: report)).text
    }

    @Test("what it still has, and when it is out")
    func steps() throws {
        #expect(try text { _ in } == "pi-oak is in service")
        #expect(
            try text { $0.cluster.members[0].isDraining = true }
                == "pi-oak is going out of service: it still has 192.168.1.250")
        let out = try text {
            $0.cluster.members[0].isDraining = true
            $0.floating[0].holderID = SampleReports.ash
        }
        #expect(out == "pi-oak is out of service: it has no floating address")
    }

    @Test("the node that is asked also knows its requests", arguments: [0, 1, 2])
    func own(requests: Int) throws {
        var report = SampleReports.healthy
        report.node.isDraining = true
        report.http.requestsInFlight = requests
        let text = try #require(DrainProgress(of: SampleReports.elm, in: report)).text
        let expected = [
            "pi-elm is out of service: it has no floating address and no unfinished requests",
            "pi-elm is going out of service: it is still answering 1 request",
            "pi-elm is going out of service: it is still answering 2 requests",
        ]
        #expect(text == expected[requests])
    }

    @Test("a node that hangs may still do what it was told", arguments: [false, true])
    func hung(isDraining: Bool) throws {
        let text = try text {
            $0.cluster.members[0].state = .dead
            $0.cluster.members[0].isDraining = isDraining
        }
        let rest =
            isDraining ? "Before that, it was out of service." : "It may still do what you asked when it comes back."
        #expect(text == "pi-oak stopped answering. \(rest)")
    }
}
