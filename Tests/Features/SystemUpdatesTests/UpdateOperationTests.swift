import ControlAPI
import Glibc
import Testing

@testable import SystemUpdates

@Suite("The requests and the status of updates")
struct UpdateOperationTests {
    private static let digest = String(repeating: "0f", count: 32)

    private static let requests: [any UpdateOperation] = [
        GetUpdateStatus(), StartUpdate(), ContinueUpdate(), CancelUpdate(), RollBackUpdate(force: true),
        StartUpdate(digest: digest, allowsDowntime: true), StartUpdate(url: "HTTPS://example.org/a.raucb?name=a.deb"),
    ]

    @Test("a request survives its line")
    func roundTrip() throws {
        for request in Self.requests { #expect(try request.validated().line == request.line) }
    }

    @Test("the group may only look at an update, and other nodes can't control one")
    func permissions() {
        for request in Self.requests {
            #expect(request.refusal(of: .root) == nil && request.refusal(of: .peer) != nil)
            #expect((request.refusal(of: .user(geteuid() + 1)) == nil) == (request is GetUpdateStatus))
        }
    }

    @Test("the replies have the layout that other versions read")
    func replies() throws {
        let status = #"{"ok":true,"update":{"status":{"blocked":[],"nodes":[],"rollback":false,"state":"idle"}}}"#
        #expect(try GetUpdateStatus.reply(UpdateStatus(.idle)).line == status)
        #expect(try GetUpdateStatus.output(of: GetUpdateStatus.decodeReply(status.utf8)) == UpdateStatus(.idle))
        #expect(try JSONCoding.string(BundleUpload.Reply.stored("0f")) == #"{"ok":true,"update":{"digest":"0f"}}"#)
        #expect(
            try GetWebAddresses.reply(.init(addresses: [], httpsPort: 443)).line
                == #"{"ok":true,"update":{"https_port":443,"web_addresses":[]}}"#)
    }

    @Test(
        "a request with a mistake says which",
        arguments: [
            (StartUpdate(digest: "../../etc/passwd"), "SHA-256"),
            (StartUpdate(digest: digest.uppercased()), "SHA-256"),
            (StartUpdate(digest: digest, url: "https://example.org/a"), "either"),
            (StartUpdate(url: "file:///etc/passwd"), "must begin with https://"),
            (StartUpdate(url: "https://example.org/a\r\nHost: b"), "no spaces"),
            (StartUpdate(url: "https://" + String(repeating: "a", count: 2041)), "2048 bytes"),
            (StartUpdate(url: "https://example.org/a.DEB?b#c"), "apt"),
            (StartUpdate(url: "https://example.org/a.img.xz"), "flashing"),
            (StartUpdate(url: "https://example.org/update.json"), "update.from"),
        ])
    func mistake(request: StartUpdate, words: String) throws {
        let error = #expect(throws: Refusal.self) { try request.validated() }
        #expect(error?.description.contains(words) == true)
    }

    @Test("a status of a later version opens, and counts as a running update")
    func laterVersion() throws {
        let json = """
            {"state":"paused","rollback":false,"blocked":[],"more":1,"nodes":[{"id":"1","name":"a","phase":"later"}]}
            """
        let status = try JSONCoding.decode(UpdateStatus.self, from: json.utf8)
        #expect(status == UpdateStatus(.unknown, nodes: [.init(id: "1", name: "a", phase: .unknown)]))
        #expect(status.state.isActive)
    }
}
