import ControlAPI
import Testing

@testable import Drill

@Suite("The report of a drill")
struct DrillReportTests {
    private func report(_ change: (inout DrillReport) -> Void = { _ in }) -> DrillReport {
        var report = DrillReport(
            number: 1, runner: "a", address: "10.0.0.250", plug: true,
            steps: [.init(id: "a", name: "oak\u{1B}"), .init(id: "b", name: "elm")])
        change(&report)
        return report
    }

    @Test("copies have one order, in which a late revision can't restart a drill and the worst outage counts")
    func precedence() {
        let copies = [
            report(), report { $0.revision = 9 }, report { $0.phase = .plug }, report { $0.phase = .interrupted },
            report { $0.phase = .done },
            report { ($0.phase, $0.outage) = (.done, .init(unplugged: ["elm"], milliseconds: 50)) },
            report { ($0.phase, $0.outage) = (.done, .init(unplugged: ["elm"], milliseconds: nil)) },
            report { $0.runner = "b" }, report { $0.number = 2 },
        ]
        for (earlier, later) in zip(copies, copies.dropFirst()) {
            #expect(later.supersedes(earlier) && !earlier.supersedes(later))
        }
    }

    @Test("a site that doesn't come back is a failure, and names are escaped")
    func text() {
        let failed = report {
            $0.steps[0].state = .passed
            ($0.phase, $0.outage) = (.done, .init(unplugged: ["elm"], milliseconds: nil))
        }
        let text = DrillText(failed)
        #expect(text.summary == "The drill has found a problem." && text.lines.last == "  The site didn't come back.")
        #expect(text.lines[1].hasPrefix("oak") && !text.lines[1].contains("\u{1B}"))
    }

    @Test("a result has its date and the network's conditions")
    func context() {
        let text = DrillText(report { ($0.phase, $0.started, $0.conditions) = (.done, 1_800_000_000, ["Bad link"]) })
        #expect(text.lines[0].contains("2027") && text.lines.last == "Network: Bad link.")
        #expect(text.summary.contains("a network problem"))
    }

    @Test("all addresses go to the tested node, and each goes back to its own holder after a stop")
    func targets() {
        var drill = report { ($0.steps[0].otherAddresses, $0.steps[1].state) = (["fd00::1"], .checking) }
        #expect(drill.targets.map(\.address) == ["10.0.0.250", "fd00::1"])
        #expect(drill.targets.map(\.node) == ["b", "b"])
        drill.phase = .interrupted
        #expect(drill.targets.map(\.node) == ["b", "a"])
    }

    @Test("the output stands beside `ok`, where other versions have it")
    func reply() throws {
        let line = #"{"message":"The site works.","ok":true}"#
        let output = DrillRequest.Output(message: "The site works.")
        #expect(try DrillRequest.reply(output).line == line)
        #expect(try DrillRequest.output(of: DrillRequest.decodeReply(line.utf8)) == output)
        let shown = try DrillRequest.reply(.init(drill: report())).line
        #expect(shown.hasPrefix(#"{"drill":{"#))
        #expect(try DrillRequest.output(of: DrillRequest.decodeReply(shown.utf8))?.drill == report())
    }

    @Test("the report of fifty nodes fits into a request")
    func large() throws {
        let steps = (0..<50).map { DrillReport.Step(id: "\($0)", name: String(repeating: "n", count: 60)) }
        let request = DrillRequest.sync(report: report { $0.steps = steps })
        #expect(try request.validated() == request)
    }
}
