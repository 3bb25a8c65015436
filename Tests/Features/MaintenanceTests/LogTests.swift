import Testing

@testable import ControlAPI
@testable import Maintenance

@Suite("Logs of all nodes")
struct LogTests {
    private func line(_ time: Int64, _ message: String, _ level: LogLine.Level = .info) -> LogLine {
        LogLine(id: message, timeMilliseconds: time, level: level, message: message)
    }

    private func merged(limit: Int = 10, _ reports: LogReport...) -> [LogLine] {
        var merge = LogMerge(limit: limit)
        for (index, report) in reports.enumerated() {
            merge.add(report, node: "n\(index)", nodeID: "\(index)", asked: 10_000, answered: 10_020)
        }
        return merge.report(missing: [], nowMilliseconds: 10_020).lines
    }

    @Test("lines are merged by their age, even if a node's clock is years behind")
    func wrongClock() {
        let right = LogReport(lines: [line(7000, "a"), line(9000, "c")], nowMilliseconds: 10_050)
        let past: Int64 = -100_000_000_000
        let wrong = LogReport(lines: [line(past - 2010, "b"), line(past - 10, "d")], nowMilliseconds: past)
        let lines = merged(right, wrong)
        #expect(lines.map(\.message) == ["a", "b", "c", "d"])
        #expect(lines.map(\.timeMilliseconds) == [7000, 8000, 9000, 10_000])
        #expect(lines.map(\.node) == ["n0", "n1", "n0", "n1"])
        #expect(merged(limit: 3, right, wrong).map(\.message) == ["b", "c", "d"])
    }

    @Test("a peer can't pose as another node, or send control characters or endless lines")
    func hostilePeer() {
        var forged = line(.max, "\u{1b}[2J<b>\n" + String(repeating: "é", count: 5000))
        forged.node = "other"
        let lines = merged(LogReport(lines: [forged], nowMilliseconds: .min))
        #expect(lines.map(\.node) == ["n0"])
        #expect(lines[0].message.hasPrefix("\\u{1b}[2J<b>\\né") && lines[0].message.hasSuffix("é…"))
        #expect(lines[0].message.utf8.count <= LogLine.maxMessageLength)
    }

    @Test("the filters apply before the limit")
    func filters() {
        let lines = [line(0, "Disk full", .error), line(5000, "disk slow", .warning), line(9000, "disk fine")]
        func select(_ request: LogRequest) -> [String] {
            request.select(from: lines, nowMilliseconds: 10_000).map(\.message)
        }
        #expect(select(LogRequest(limit: 2)) == ["disk slow", "disk fine"])
        #expect(select(LogRequest(level: .warning, limit: 2)) == ["Disk full", "disk slow"])
        #expect(select(LogRequest(text: "DISK FU", limit: 1)) == ["Disk full"])
        var recent = LogRequest()
        recent.maxAgeSeconds = 5
        #expect(select(recent) == ["disk slow", "disk fine"])
    }

    @Test("one node's reply has a limited size, and keeps the latest lines")
    func replySize() {
        let lines = (0..<1000).map { line($0, String(repeating: "x", count: 1000)) }
        let selected = LogRequest(limit: 1000).select(from: lines, nowMilliseconds: 0)
        #expect(selected.count == LogRequest.maxBytesPerNode / 1000 && selected.last == lines.last)
    }

    @Test("a request has the line that other versions send and expect")
    func requestLine() throws {
        let (request, line) = (LogRequest(limit: 3), #"{"command":"logs","logs":{"limit":3}}"#)
        #expect(try request.line == line)
        #expect(try OperationParser([LogRequest.self]).parse(line) as? LogRequest == request)
    }

    @Test(
        "a request outside the limits is refused",
        arguments: [
            #"{"limit":0}"#, #"{"limit":1001}"#, #"{"app":"a","tunnel":"b"}"#, #"{"node":""}"#, #"{"level":"loud"}"#,
            #"{"max_age_seconds":9223372036854775807}"#,
        ])
    func invalid(fields: String) {
        #expect(throws: Refusal.self) {
            try OperationParser([LogRequest.self]).parse(#"{"command":"logs","logs":\#(fields)}"#)
        }
    }

    @Test(
        "every form of a message in the journal becomes text",
        arguments: [
            (#""plain\ttext""#, "plain    text"), ("[27,91,109,104,105]", "\\u{1b}[mhi"), (#"["one","two"]"#, "one"),
            ("null", "(a line of more than 4 KB)"), ("[]", ""),
        ])
    func journal(field: String, message: String) {
        let json = #"{"__CURSOR":"s=1;i=2a;b=3","__MONOTONIC_TIMESTAMP":"5000999","PRIORITY":"4","MESSAGE":\#(field)}"#
        #expect(
            JournalEntry.logLine(json, bootMilliseconds: 100)
                == LogLine(id: "5000999-2a", timeMilliseconds: 5100, level: .warning, message: message))
        #expect(JournalEntry.logLine(String(json.dropLast()), bootMilliseconds: 0) == nil)
    }
}
