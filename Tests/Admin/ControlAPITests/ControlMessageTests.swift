import LinuxPlatform
import Testing
import Wire

@testable import ControlAPI
@testable import TestSupport

struct ControlMessageTests {
    static let requests: [ControlRequest] = [
        .status, .visits, .identify(node: "pi-oak"), .identify(node: "pi", seconds: 0), .identifyResult(number: 7),
        .drain(node: nil), .drain(node: "pi-oak"), .resume(node: nil),
        .resume(node: "3f2a"), .resign(address: nil), .resign(address: "10.0.0.250"), .reload,
        .draftURL(release: "3fa9c1d2"), .draftURL(release: "3fa9c1d2", site: HostName("blog.example.org")),
        .forget(node: "pi-oak"), .newToken(name: "laptop", digest: String(repeating: "0a", count: 32)), .tokens,
        .revokeToken(name: "a b"), .drainApp("guestbook", node: nil), .resumeApp("guestbook", node: "pi-oak"),
    ]

    @Test("a request is read back from its line", arguments: requests)
    func roundTrips(request: ControlRequest) throws {
        let line = try request.line
        #expect(!line.contains("\n"))
        #expect(try ControlRequest(line: line) == request)
    }

    @Test("fields that this version does not know are skipped")
    func skipsUnknownFields() throws {
        #expect(try ControlRequest(line: #"{"command":"status","later":[1]}"#) == .status)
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
            "\u{0}", String(repeating: "[", count: 4096), String(repeating: "{\"a\":", count: 600),
            "{\"command\":\"" + String(repeating: "a", count: 4090) + "\"}",
            "{\"command\":\"identify\",\"node\":\"" + String(repeating: "a", count: 65) + "\"}",
        ])
    func refuses(line: String) {
        #expect {
            _ = try ControlRequest(line: line)
        } throws: { error in
            let text = "\(error)"
            return error is ControlRequest.ParseError && text.utf8.count < 400 && !text.contains("\u{1B}")
        }
    }

    @Test("no request that can be made is longer than what the daemon reads")
    func fits() throws {
        let request = ControlRequest.identify(node: String(repeating: "\u{1}", count: RequestPayload.maxArgumentLength))
        #expect(try request.line.utf8.count <= min(ControlRequest.maxLineLength, UnixConnection.maxLineLength))
    }

    @Test("replies are read back from their line")
    func repliesRoundTrip() throws {
        for reply in [ControlReply.success("blinking"), .failure("no"), .report(SampleReports.leaderless)] {
            let line = try reply.line
            #expect(!line.contains("\n"))
            #expect(try JSONCoding.decode(ControlReply.self, from: line.utf8) == reply)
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
