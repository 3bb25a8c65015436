@testable import ControlAPI
@testable import Maintenance

extension FuzzTarget {
    /// An entry of an app's journal, as the helper prints it.
    static let journalEntry = FuzzTarget("journal-entry", maxLength: 3000) {
        [#""text\t\u001b""#, "[27,255,10]", #"[[104],"b"]"#, "null"].map {
            Array(#"{"__CURSOR":"s=1;i=2a","__MONOTONIC_TIMESTAMP":"51","PRIORITY":"3","MESSAGE":\#($0)}"#.utf8)
        }
    } check: { bytes throws(Violation) in
        let json = String(decoding: bytes, as: UTF8.self)
        if let line = JournalEntry.logLine(json, bootMilliseconds: .max) { try checkMessage(of: line) }
    }

    /// Another node's reply to a request for its log.
    static let logReply = FuzzTarget("log-reply", maxLength: 3000) {
        let lines = [
            LogLine(id: "1", timeMilliseconds: .min, level: .info, message: "a\u{1b}"),
            LogLine(id: "2", timeMilliseconds: .max, node: "n\n", level: .error, message: "b"),
        ]
        let reply = LogRequest.reply(LogReport(lines: lines, nowMilliseconds: -1))
        return [(try? JSONCoding.encode(reply.encodable)) ?? []]
    } check: { bytes throws(Violation) in
        guard let report = (try? LogRequest.decodeReply(bytes)).flatMap(LogRequest.output) else { return }
        var merge = LogMerge(limit: 3)
        merge.add(report, node: "peer", nodeID: "1", asked: 1000, answered: 2000)
        let lines = merge.report(missing: [], nowMilliseconds: 2000).lines
        try require(lines.count <= 3 && lines.allSatisfy { $0.node == "peer" }, "too many lines, or another node's")
        for line in lines { try checkMessage(of: line) }
    }

    private static func checkMessage(of line: LogLine) throws(Violation) {
        try require(line.message.utf8.count <= LogLine.maxMessageLength, "a message is too long")
        try require(LogLine.sanitize(line.message) == line.message, "a message changes on its way")
        try require(!line.text().unicodeScalars.contains { $0.value < 32 || $0.value == 127 }, "a control character")
    }
}
