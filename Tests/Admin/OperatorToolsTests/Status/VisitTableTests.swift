import ControlAPI
import Testing

@testable import OperatorTools

@Suite("The last day's visits")
struct VisitTableTests {
    private static func counts(_ pages: KeyValuePairs<String, Int>, visitors: Int, seconds: UInt64 = 86400)
        -> VisitCounts
    {
        VisitCounts(
            seconds: seconds, pageViews: pages.reduce(0) { $0 + $1.value }, notFoundCount: 0, visitors: visitors,
            pages: pages.map { .init(name: $0.key, count: $0.value) }, notFoundPaths: [], referrers: [])
    }

    @Test("what several nodes have counted is one list, and whoever came to two of them is not counted for sure")
    func sum() {
        let report = VisitReport([
            ("oak", Self.counts(["/": 5, "/a": 2], visitors: 4)), ("elm", Self.counts(["/a": 4], visitors: 3)),
            ("ash", nil),
        ])
        #expect(
            VisitTable(report, terminal: TerminalInfo()).text == """
                In the last 24 hours on 2 nodes, 11 pages were opened, by 4 to 7 visitors.
                Without ash: not reached, or an earlier version of Bramble that doesn't count.

                opened  page
                     6  /a
                     5  /

                """)
    }

    @Test("a stranger's text stays text, and no line is wider than the terminal")
    func strangers() {
        let name = "/\u{1B}[2J\u{202E}\n" + String(repeating: "x", count: 200)
        let report = VisitReport([("oak", Self.counts([name: 1], visitors: 1, seconds: 3600))])
        let text = VisitTable(report, terminal: TerminalInfo(width: 60)).text
        #expect(text.contains("/\\u{1b}[2J\\u{202e}\\nxxx") && text.contains("only counted for 1 h"))
        #expect(text.split(separator: "\n").filter { $0.contains("xxx") }.allSatisfy { $0.count <= 60 })
    }

    @Test("other nodes' numbers may be anything")
    func anything() {
        let report = VisitReport([
            ("a", Self.counts(["/": .max], visitors: .max)), ("b", Self.counts(["/": 1], visitors: -5)),
        ])
        #expect(report.pageViews == .max && report.pages == [.init(name: "/", count: .max)])
        #expect(report.visitorsAtMost == .max && report.visitorsAtLeast == .max)
    }
}
