import ControlAPI
import Testing

@testable import OperatorTools
@testable import Settings

@Suite("The input and output of bramble config")
struct SettingsTextTests {
    private let port = SettingDifference(path: "http.port", before: "80", after: "81")

    @Test("a change names the nodes that have it and those that don't")
    func change() {
        let nodes = SettingsChangeReport.Nodes(applied: ["n1", "n2"], off: ["n3"], unconfirmed: ["n4"], older: ["n5"])
        let lines = SettingsText.change(SettingsChangeReport(id: "7", differences: [port], nodes: nodes))
            .split(separator: "\n").map(String.init)
        #expect(lines.prefix(2) == ["http.port: 80 -> 81", "Change 7 is in force on n1 and n2."])
        #expect(
            lines[2].hasPrefix("n3 is off") && lines[3].hasPrefix("n4 didn't confirm") && lines[4].contains("on n5."))
        #expect(SettingsText.change(SettingsChangeReport(differences: [])) == "Nothing was changed.\n")
    }

    @Test("the history marks secrets, lost values and automatic undos, and escapes what other nodes wrote")
    func history() {
        let secret = SettingDifference(path: "s", before: "\"<secret>\"", after: "\"<secret>\"", lost: true)
        var entry = SettingsHistoryEntry(
            id: "2-abcd", number: 2, time: nil, node: "n\u{1B}", source: "file", differences: [port, secret])
        entry.undoReason = "n2: port 81 can't be used"
        let expected = """
            2-abcd  time unknown  bramble.toml on n\\u{1b}
                http.port: 80 -> 81
                s: "<secret>" -> "<secret>" (another secret) (lost against a change made elsewhere)
                Undone automatically. On n2: port 81 can't be used

            """
        #expect(SettingsText.history([entry]) == expected)
    }

    @Test("the output of show is TOML, also with lines that are out of date")
    func listing() {
        let text = SettingsText.listing(
            SettingsListing(toml: "[http]\nport = 81\n", settings: [], outOfDateLines: ["f:2: old\nline"]))
        #expect(text.contains("f:2: old"))
        #expect(Configuration.parse(text, file: "f", hostName: "pi").configuration?.http.port == 81)
    }

    @Test(
        "a value may start with a dash, and options may be anywhere",
        arguments: [
            ("a -x --json", "--json -- a -x"), ("--socket s a ---x", "--socket s -- a ---x"), ("a -", "-- a -"),
            ("a --config=f -- --json", "--config=f -- a --json"), ("--help", "--help"),
            ("a b --jsno", "--jsno -- a b"), ("a b --socket", "a b --socket"),
            ("a = -x", "-- a -x"), ("a=b=c", "-- a b=c"), ("a =", "-- a ="), ("a 1 - 2", "-- a 1 - 2"),
        ])
    func dashes(given: String, expected: String) {
        func words(_ text: String) -> [String] { ["config", "set"] + text.split(separator: " ").map(String.init) }
        #expect(SettingsArguments.protectingValue(in: words(given)) == words(expected))
        #expect(SettingsArguments.protectingValue(in: ["config", "get", "-x"]) == ["config", "get", "-x"])
    }

    @Test(
        "a mistyped subcommand and a value of several words get advice",
        arguments: [
            ("sett a b", "config set`?"), ("frob", "get or set"), ("set a 1 - 2", "in quotes"), ("set a = 1", ""),
            ("--json", ""), ("get a", ""),
        ])
    func usage(given: String, expected: String) {
        let words = SettingsArguments.protectingValue(in: ["config"] + given.split(separator: " ").map(String.init))
        let problem = SettingsArguments.usageProblem(in: words, subcommands: ["get", "set"]) ?? ""
        #expect(expected.isEmpty ? problem.isEmpty : problem.contains(expected))
    }

    @Test("changes are told from files")
    func changeIDs() {
        let arguments = ["12", "12-a3f1", "", "-", "./12", "12.toml", "12-old"]
        #expect(arguments.filter(SettingsArguments.isChangeID) == ["12", "12-a3f1"])
    }
}
