import ClusterState
import Synchronization
import Testing

@testable import SiteCertificates

/// Answers one name at a time by DNS-01, and keeps what it was offered.
private final class OneAtATime: ACMEChallengeSolver {
    let offered = Mutex<[[PendingAuthorization]]>([])

    func prepare(
        _ unanswered: [PendingAuthorization], validating: [PendingAuthorization]
    ) -> [PendingAuthorization: ChallengeType] {
        offered.withLock { $0.append(unanswered) }
        guard validating.isEmpty, let first = unanswered.first else { return [:] }
        return [first: .dns01]
    }
}

@Suite("DNS-01 in the ACME client")
struct DNSChallengeTests {
    private static let spec = CertificateSpec(directoryURL: "https://ca/dir", names: ["a.example", "*.a.example"])
    private static let order = Issuance.Order(
        spec: spec, url: "https://ca/order/1", key: ACMEClient.generateKey(), tokens: [], thumbprint: "x")

    private static func order(_ status: String) -> ACMEResponse {
        .json(
            #"{"status":"\#(status)","authorizations":["https://ca/plain","https://ca/wild"],"finalize":"https://ca/f"}"#,
            location: "https://ca/order/1")
    }

    private static func authorization(
        _ token: String, _ status: String, name: String = "a.example", challenge: String = "pending",
        _ more: String = ""
    ) -> ACMEResponse {
        .json(
            #"{"status":"\#(status)","wildcard":\#(token == "wild"),"identifier":{"type":"dns","value":"\#(name)"},"challenges":[{"type":"dns-01","url":"https://ca/dns-\#(token)","status":"\#(challenge)","token":"\#(token)"\#(more)}]}"#
        )
    }

    private static func posts(_ script: Script) -> [String] {
        script.requests.withLock { $0.filter { $0.hasPrefix("/dns-") } }
    }

    @Test("a name that the solver holds back is answered when the one before it is valid")
    func oneAtATime() async throws {
        let (pending, valid) = (Self.authorization("wild", "pending"), Self.authorization("wild", "valid"))
        let script = Script([
            "/order/1": [Self.order("pending"), Self.order("pending"), Self.order("pending"), Self.order("valid")],
            "/wild": [pending, pending, valid], "/plain": [Self.authorization("plain", "pending")],
            "/dns-wild": [.json("{}")], "/dns-plain": [.json("{}")],
        ])
        let solver = OneAtATime()
        var client = try await script.client(solver: solver)
        _ = try? await client.completeOrder(Self.order)
        #expect(Self.posts(script) == ["/dns-wild", "/dns-plain"])
        let offered = solver.offered.withLock { $0 }
        #expect(offered.map { $0.map(\.name) } == [["*.a.example", "a.example"], ["a.example"], ["a.example"]])
        // The SHA-256 of "wild.x", in Base64url.
        #expect(offered.first?.first?.txtValue == "h0XcvqJNEfNWMKWflm539p7S4Pf_kWY_BkA44nq3tnA")
    }

    @Test("the solver gets no name that wasn't ordered, and none that another node has answered")
    func notOffered() async throws {
        let script = Script([
            "/order/1": [Self.order("pending"), Self.order("valid")],
            "/wild": [Self.authorization("wild", "pending", challenge: "processing")],
            "/plain": [Self.authorization("plain", "pending", name: "bank.example")],
        ])
        let solver = OneAtATime()
        var client = try await script.client(solver: solver)
        _ = try? await client.completeOrder(Self.order)
        #expect(solver.offered.withLock { $0.isEmpty } && Self.posts(script).isEmpty)
    }

    @Test("a wildcard that fails is told from its base name, and the advice is about DNS")
    func failedWildcard() async throws {
        let error = #","error":{"type":"urn:ietf:params:acme:error:unauthorized","detail":"No TXT record"}"#
        let script = Script([
            "/order/1": [Self.order("invalid")], "/plain": [Self.authorization("plain", "valid")],
            "/wild": [Self.authorization("wild", "invalid", challenge: "invalid", error)],
        ])
        var client = try await script.client()
        let failure = await #expect(throws: ACMEError.self) { try await client.completeOrder(Self.order) }
        #expect(failure?.failedNames == [FailedName("*.a.example", .dnsFailed, detail: "*.a.example: No TXT record")])
    }

    @Test("an order needs no HTTP-01 challenge, and leaves out the names that its wildcard covers")
    func ordering() async throws {
        let script = Script([
            "/order": [Self.order("pending")], "/wild": [Self.authorization("wild", "pending")],
            "/plain": [Self.authorization("plain", "pending")],
        ])
        var client = try await script.client()
        #expect(try await client.createOrder(Self.spec).tokens.isEmpty)
        let names = ["*.a.example", "a.example", "www.a.example", "x.y.a.example"]
        #expect(Issuance.Order.identifiers(for: names) == ["*.a.example", "a.example", "x.y.a.example"])
    }
}
