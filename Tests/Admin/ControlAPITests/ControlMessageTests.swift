import LinuxPlatform
import Testing
import Wire

@testable import ControlAPI
@testable import TestSupport

struct ControlMessageTests {
    /// Requests with their lines, which other versions send and expect.
    static let requests: [(any ControlOperation, String)] = [
        (GetStatus(), #"{"command":"status"}"#),
        (IdentifyNode(node: "pi", seconds: 0), #"{"command":"identify","node":"pi","seconds":0}"#),
        (GetIdentifyResult(number: 7), #"{"command":"identified","number":7}"#),
        (DrainNode(), #"{"command":"drain"}"#), (ResumeNode(node: "3f2a"), #"{"command":"resume","node":"3f2a"}"#),
        (ResignAddress(address: "10.0.0.250"), #"{"address":"10.0.0.250","command":"resign"}"#),
        (ForgetNode(node: "pi-oak"), #"{"command":"forget","node":"pi-oak"}"#),
        (DropKeys(force: true), #"{"command":"drop_key","force":true}"#),
        (ActivateRelease(), #"{"command":"roll_back"}"#),
        (ActivateRelease(site: HostName("a.org")), #"{"command":"roll_back_site","site":"a.org"}"#),
        (RevokeToken(name: "a b"), #"{"command":"revoke_token","name":"a b"}"#),
        (DrainApp(app: "book"), #"{"app":"book","command":"drain_app"}"#),
        (DismissAdvice(code: "heat"), #"{"command":"dismiss","name":"heat"}"#),
        (ChangePairing(.open), #"{"command":"pair","wish":"open"}"#),
        (SettingsRequest.history, #"{"command":"config","config":{"action":"history"}}"#),
        (Count(name: "a"), #"{"command":"tally","tally":{"action":"count","name":"a"}}"#),
    ]

    /// An operation that shares its command, has a nested output, and declares no permission.
    struct Count: ControlOperation {
        typealias Output = Int
        static let signature = Signature.nested("tally", action: "count", output: ["tally", "sum"])
        var name: String
    }

    private let parser = OperationParser(requests.map { type(of: $0.0) } + [AddToken.self])

    @Test("a request has its line, and is read back from it", arguments: requests)
    func roundTrips(request: any ControlOperation, line: String) throws {
        #expect(try request.line == line)
        let parsed = try parser.parse(line)
        #expect(try parsed.line == line && type(of: parsed) == type(of: request))
    }

    @Test("fields that this version does not know are skipped")
    func skipsUnknownFields() throws { #expect(try parser.parse(#"{"command":"status","later":[1]}"#) is GetStatus) }

    @Test("nobody may send an operation that declares no permission", arguments: [Caller.root, .user(7), .peer, .home])
    func deniesByDefault(caller: Caller) { #expect(Count(name: "a").refusal(of: caller) != nil) }

    @Test("an output has its place in the reply")
    func output() throws {
        let line = try Count.reply(3).line
        #expect(line == #"{"ok":true,"tally":{"sum":3}}"#)
        #expect(try Count.output(of: Count.decodeReply(line.utf8)) == 3)
        #expect(throws: (any Error).self) { try Count.decodeReply(#"{"ok":true}"#.utf8) }
        #expect(try ListTokens.reply(TokenList(tokens: [])).line == #"{"ok":true,"tokens":[]}"#)
    }

    @Test(
        "anything else is refused in words, and the words are fit for a terminal",
        arguments: [
            "", "x", "{}", "[]", "null", "\"status\"", "{\"command\":1}", "{\"command\":\"reboot\"}",
            "{\"command\":\"identify\"}", "{\"command\":\"identify\",\"node\":\"\"}",
            "{\"command\":\"identify\",\"node\":3}",
            "{\"command\":\"forget\"}", "{\"command\":\"new_token\",\"name\":\"a\"}", "{\"command\":\"revoke_token\"}",
            "{\"command\":\"drain\",\"node\":\"\"}", "{\"command\":\"drain_app\"}",
            "{\"command\":\"resume\",\"node\":1}",
            "{\"command\":\"resign\",\"address\":\"" + String(repeating: "1", count: 65) + "\"}",
            "{\"command\":\"\\u001b[2J\"}", "{\"command\":\"status\"",
            "{\"command\":\"status\"}{\"command\":\"drain\"}",
            #"{"command":"roll_back_site"}"#, #"{"command":"tally"}"#, #"{"command":"tally","tally":{"action":"x"}}"#,
            "\u{0}", String(repeating: "[", count: 4096), String(repeating: "{\"a\":", count: 600),
            "{\"command\":\"" + String(repeating: "a", count: 4090) + "\"}",
            "{\"command\":\"identify\",\"node\":\"" + String(repeating: "a", count: 65) + "\"}",
        ])
    func refuses(line: String) {
        #expect {
            _ = try parser.parse(line)
        } throws: { error in
            let text = "\(error)"
            return error is Refusal && text.utf8.count < 400 && !text.contains("\u{1B}")
        }
    }

    @Test("no request that can be made is longer than what the daemon reads")
    func fits() throws {
        let request = IdentifyNode(node: String(repeating: "\u{1}", count: RequestArgument.maxLength))
        #expect(try request.line.utf8.count <= min(Signature.defaultMaxLength, UnixConnection.maxLineLength))
    }

    @Test("replies are read back from their line")
    func repliesRoundTrip() throws {
        for reply in [ControlReply.failure("no"), GetStatus.reply(SampleReports.leaderless)] {
            let line = try reply.line
            #expect(!line.contains("\n"))
            #expect(try GetStatus.decodeReply(line.utf8) == reply)
        }
    }

    @Test("the report's JSON keeps its field names, sorted")
    func stableNames() throws {
        let path = "\(#filePath)".droppingLastComponent + "/Snapshots/spread.json"
        let text = try JSONCoding.string(SampleReports.withTwoHolders, isPretty: true) + "\n"
        if TestFiles.isRecording { try TestFiles.write(text, to: path) }
        #expect(try text == TestFiles.read(path))
    }

    @Test(
        "a node is found by its ID, its name, or the first digits of its ID",
        arguments: [(SampleReports.oak, SampleReports.oak), ("pi-elm", SampleReports.elm), ("B04E", SampleReports.ash)])
    func findsNodes(text: String, id: String) throws {
        let members = SampleReports.healthy.cluster.members.map(NodeLookup.Candidate.init)
        #expect(try NodeLookup.find(text, among: members) == id)
    }

    @Test("a name that several have, a prefix too short and an unknown one are refused")
    func refusesUnclearNodes() {
        let twins = [
            NodeLookup.Candidate(id: "aaaa000022", name: "pi", address: "10.0.0.2"),
            NodeLookup.Candidate(id: "aaaa000011", name: "pi", address: "10.0.0.1"),
        ]
        for text in ["pi", "aaaa"] {
            let failure = #expect(throws: NodeLookup.Failure.self) { try NodeLookup.find(text, among: twins) }
            #expect(
                failure?.description == "2 nodes match \"\(text)\": aaaa000011 at 10.0.0.1 and aaaa000022 at 10.0.0.2. "
                    + "Use the node's ID instead, such as aaaa000011")
        }
        let unknown = #expect(throws: NodeLookup.Failure.self) { try NodeLookup.find("elm", among: twins) }
        #expect(unknown?.description == "no node is called \"elm\". The nodes are pi aaaa000011 and pi aaaa000022")
        let only = #expect(throws: NodeLookup.Failure.self) { try NodeLookup.find("elm", among: [twins[0]]) }
        #expect(only?.description == "no node is called \"elm\". The only node is pi")
        #expect(throws: NodeLookup.Failure.self) { try NodeLookup.find("aaa", among: twins) }
        #expect(throws: NodeLookup.Failure.self) { try NodeLookup.find("", among: twins) }
    }
}
