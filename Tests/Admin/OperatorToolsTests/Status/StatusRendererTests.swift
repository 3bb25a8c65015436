import LinuxPlatform
import Testing
import Wire

@testable import ControlAPI
@testable import MDNS
@testable import OperatorTools
@testable import Settings
@testable import TestSupport

/// Each rendering is compared with a file in `Snapshots/`; `BRAMBLE_RECORD=1` writes them anew.
struct StatusRendererTests {
    static let directory = "\(#filePath)".droppingLastComponent + "/Snapshots"

    static let cases: [(name: String, report: StatusReport, shape: TerminalInfo)] = [
        ("healthy", SampleReports.healthy, TerminalInfo()),
        ("healthy-in-colour", SampleReports.healthy, TerminalInfo(hasColour: true)),
        ("healthy-narrow", SampleReports.healthy, TerminalInfo(width: 50)),
        ("leaderless", SampleReports.leaderless, TerminalInfo()),
        ("leaderless-in-colour", SampleReports.leaderless, TerminalInfo(width: 80, hasColour: true)),
        ("spread", SampleReports.withTwoHolders, TerminalInfo(width: 120)),
        ("outsider", SampleReports.withForeignHolder, TerminalInfo()),
        ("twins", SampleReports.withDuplicateNames, TerminalInfo()),
        ("dark", SampleReports.duringQuietHours, TerminalInfo()),
        ("evening", SampleReports.beforeQuietHours, TerminalInfo()),
        ("incomplete", SampleReports.withSkippedFiles, TerminalInfo(width: 120)),
        ("clockless", SampleReports.withoutClock, TerminalInfo()),
        ("nameless", SampleReports.withMDNSConflict, TerminalInfo()),
        ("bare", SampleReports.unconfigured, TerminalInfo(width: 60)),
        ("waiting", SampleReports.startupBlocked, TerminalInfo()),
    ]

    private static func renderer(_ report: StatusReport, _ terminal: TerminalInfo) -> StatusRenderer {
        StatusRenderer(report, terminal: terminal, featureRows: MDNSFeature.statusRow(of: report).map { [$0] } ?? [])
    }

    @Test("each report looks as it should", arguments: cases.map(\.name))
    func matches(name: String) throws {
        let sample = try #require(Self.cases.first { $0.name == name })
        let text = Self.renderer(sample.report, sample.shape).text
        let shown = text.split(separator: "\u{1B}", omittingEmptySubsequences: false).joined(separator: "␛")
        let path = "\(Self.directory)/\(name).txt"
        if TestFiles.isRecording { try TestFiles.write(shown, to: path) }
        #expect(try shown == TestFiles.read(path))
    }

    @Test("no line is wider than the terminal", arguments: [40, 50, 64, 80, 200])
    func fits(width: Int) {
        for sample in Self.cases {
            let lines = Self.renderer(sample.report, TerminalInfo(width: width)).lines
            #expect(lines.allSatisfy { $0.count <= width }, "\(sample.name)")
        }
    }

    @Test("the first line names the leader, what it holds, and how many live")
    func headline() {
        let lines = StatusRenderer(SampleReports.healthy, terminal: TerminalInfo()).lines
        #expect(lines.first == "leader: pi-oak (192.168.1.21) has 192.168.1.250, 3 nodes alive")
        var report = SampleReports.healthy
        for index in report.cluster.members.indices { report.cluster.members[index].address = "" }
        let alone = StatusRenderer(report, terminal: TerminalInfo()).lines
        #expect(alone.first == "leader: pi-oak has 192.168.1.250, 3 nodes alive")
    }

    @Test(
        "colours are for terminals whose user has nothing against them",
        arguments: [
            ([:], true), (["NO_COLOR": "1"], false), (["NO_COLOR": ""], true), (["TERM": "dumb"], false),
            (["TERM": "xterm"], true),
        ])
    func colour(environment: [String: String], expected: Bool) {
        #expect(TerminalInfo.wantsColour { environment[$0] } == expected)
    }

    @Test("what is no terminal gets no colour")
    func noTerminal() throws {
        let directory = try TemporaryFolder()
        try TestFiles.write("", to: directory.file("out"))
        #expect(TerminalInfo.detect(descriptor: -1) == TerminalInfo())
    }

    @Test("a frame writes over the last one, and cuts what does not fit")
    func frames() {
        #expect(ScreenFrame.render(["a", "b"], height: 5) == "\u{1B}[Ha\u{1B}[K\r\nb\u{1B}[K\u{1B}[J")
        let cut = ScreenFrame.render(["a", "b", "c", "d"], height: 3)
        #expect(cut == "\u{1B}[Ha\u{1B}[K\r\nb\u{1B}[K\r\n… 2 more lines\u{1B}[K\u{1B}[J")
    }
}

struct PlainNumberTests {
    @Test(
        "durations are said in two units at most",
        arguments: [
            (0, "0 s"), (59, "59 s"), (60, "1 min"), (200, "3 min 20 s"), (7500, "2 h 5 min"), (90_000, "1 d 1 h"),
        ] as [(UInt64, String)])
    func durations(seconds: UInt64, text: String) {
        #expect(HumanFormat.duration(seconds: seconds) == text)
    }

    @Test(
        "sizes are said in powers of ten",
        arguments: [
            (0, "0 bytes"), (1, "1 byte"), (999, "999 bytes"), (1000, "1.0 kB"), (99_949, "99.9 kB"),
            (345_678, "345 kB"), (1_000_000, "1.0 MB"), (.max, "18446744 TB"),
        ] as [(UInt64, String)])
    func sizes(bytes: UInt64, text: String) {
        #expect(HumanFormat.size(bytes) == text)
    }

    @Test(
        "lists read as people say them",
        arguments: [(["a"], "a"), (["a", "b"], "a or b"), (["a", "b", "c"], "a, b or c")])
    func lists(words: [String], text: String) {
        #expect(HumanFormat.list(words, "or") == text)
    }

    @Test("text is broken between words, and a word too long is cut")
    func wraps() {
        #expect(LineWrap.lines(of: "one two three", width: 9, indent: 2) == ["one two", "  three"])
        #expect(LineWrap.lines(of: "abcdefghijkl m", width: 6, indent: 2) == ["abcde…", "  m"])
    }
}
