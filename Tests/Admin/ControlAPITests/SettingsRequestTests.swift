import LinuxPlatform
import Settings
import Testing

@testable import ControlAPI

@Suite("The requests of bramble config")
struct SettingsRequestTests {
    private let parser = OperationParser([SettingsRequest.self, GetStatus.self])

    static let document = SettingsRequest.Document("[http]\nport = 81\n", name: "f")

    @Test(
        "a request is read back from its line",
        arguments: [
            .show(includingDefaults: true, includingNodeSettings: false), .get(path: "http.port"), .history,
            .diff(change: nil, until: nil), .diff(change: "3", until: "4-ab12"), .dryRun(document), .preview(document),
            .set(path: "git.build", value: "-x\n"), .unset(path: "app.book"), .apply(document, original: nil),
            .apply(document, original: ""), .protect(path: "/p", user: "ann", hash: "h"), .undo(change: nil),
            .undo(change: "3"), .confirm,
        ] as [SettingsRequest])
    func roundTrips(request: SettingsRequest) throws {
        let line = try request.line
        #expect(!line.contains("\n"))
        #expect(try parser.parse(line) as? SettingsRequest == request)
    }

    @Test(
        "a request that is incomplete or too long is refused without repeating it",
        arguments: [
            "null", #"{"action":"hunter2"}"#, #"{"action":"set","value":"hunter2"}"#, #"{"action":"apply"}"#,
            #"{"action":"diff","until":"hunter2"}"#, #"{"action":"protect","path":"/p","value":"hunter2"}"#,
            #"{"action":"undo","change":"\#(String(repeating: "hunter2", count: 10))"}"#,
        ])
    func refuses(config: String) {
        let error = #expect(throws: Refusal.self) {
            try parser.parse(#"{"command":"config","config":\#(config)}"#)
        }
        #expect(error?.description.contains("hunter2") == false)
    }

    @Test("documents of 1 MiB fit, larger ones don't, and other commands keep their limit")
    func limits() throws {
        let text = String(repeating: "# \"\n", count: ConfigurationFile.maxSize / 4)
        let largest = SettingsRequest.apply(.init(text, name: "f"), original: text)
        #expect(try largest.validated() == largest)
        let larger = try SettingsRequest.dryRun(.init(text + "#", name: "f")).line
        #expect(throws: Refusal.self) { try parser.parse(larger) }
        let padded = #"{"command":"status"}"# + String(repeating: " ", count: Signature.defaultMaxLength)
        #expect(throws: Refusal.self) { try parser.parse(padded) }
    }

    @Test("a value is typed in JSON, and has no quotes as text")
    func values() throws {
        #expect(SettingValueReport(path: "p", .string("a b")).text == "a b")
        #expect(
            try JSONCoding.string(SettingValueReport(path: "p", .array([.integer(1)])))
                == #"{"path":"p","text":"[1]","value":[1]}"#)
        #expect(try JSONCoding.string(SettingValueReport(path: "p", nil)) == #"{"path":"p","text":"","value":null}"#)
    }

    @Test("the warning about a joining node names the paths once the join is in the history")
    func exposure() {
        var join = SettingsHistoryEntry(id: "5", number: 5, time: nil, node: "new", source: "join", differences: [])
        var (early, exposure) = (PrivatePageExposure(node: "new", after: 5), PrivatePageExposure(node: "new", after: 4))
        let isEarlierJoinTaken = early.update(from: [join])
        #expect(!isEarlierJoinTaken && early.warning?.hasPrefix("new has private pages.") == true)
        _ = exposure.update(from: [join])
        #expect(exposure.warning == nil)
        join.publicPaths = ["/family"]
        _ = exposure.update(from: [join])
        #expect(exposure.warning?.contains("public now: \"/family\"") == true)
        #expect(exposure.warning?.contains("config undo 5") == true)
    }
}
