import ControlAPI
import Testing

@Suite("The requests and the status of updates")
struct UpdateRequestTests {
    private static let digest = String(repeating: "0f", count: 32)

    @Test(
        "a request survives its line",
        arguments: UpdateRequest.Action.allCases.map { UpdateRequest($0) } + [
            UpdateRequest(.start, digest: digest, allowsDowntime: true),
            UpdateRequest(.start, url: "HTTPS://example.org/a.raucb?name=a.deb"),
        ])
    func roundTrip(request: UpdateRequest) throws {
        #expect(try request.validated() == request)
    }

    @Test(
        "a request with a mistake says which",
        arguments: [
            (UpdateRequest(.start, digest: "../../etc/passwd"), "SHA-256"),
            (UpdateRequest(.start, digest: digest.uppercased()), "SHA-256"),
            (UpdateRequest(.start, digest: digest, url: "https://example.org/a"), "either"),
            (UpdateRequest(.start, url: "file:///etc/passwd"), "must begin with https://"),
            (UpdateRequest(.start, url: "https://example.org/a\r\nHost: b"), "no spaces"),
            (UpdateRequest(.start, url: "https://" + String(repeating: "a", count: 2041)), "2048 bytes"),
            (UpdateRequest(.start, url: "https://example.org/a.DEB?b#c"), "apt"),
            (UpdateRequest(.start, url: "https://example.org/a.img.xz"), "flashing"),
            (UpdateRequest(.start, url: "https://example.org/update.json"), "update.from"),
        ])
    func mistake(request: UpdateRequest, words: String) throws {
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
