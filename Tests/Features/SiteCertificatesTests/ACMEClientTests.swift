import ClusterState
import Crypto
import FoundationEssentials
import Synchronization
import SwiftASN1
import Testing
import X509

@testable import SiteCertificates

@Suite("A visit to an issuer")
struct ACMEClientTests {
    private static let spec = CertificateSpec(directoryURL: "https://ca/dir", names: ["a.example"])

    private static func order(_ tokens: [String] = ["t0ken"]) -> Issuance.Order {
        Issuance.Order(
            spec: spec, url: "https://ca/order/1", key: ACMEClient.generateKey(), tokens: tokens, thumbprint: "x")
    }

    /// A certificate as a CA issues it.
    private static func certificate(for key: [UInt8], _ names: [String]) throws -> String {
        let (own, issuer) = (try P256.Signing.PrivateKey(rawRepresentation: key), P256.Signing.PrivateKey())
        let certificate = try Certificate(
            version: .v3, serialNumber: .init(), publicKey: .init(own.publicKey),
            notValidBefore: Date(timeIntervalSince1970: 1_800_000_000),
            notValidAfter: Date(timeIntervalSince1970: 1_807_776_000),
            issuer: DistinguishedName {
                CommonName("An issuer")
            }, subject: DistinguishedName(), signatureAlgorithm: .ecdsaWithSHA256,
            extensions: Certificate.Extensions { SubjectAlternativeNames(names.map { .dnsName($0) }) },
            issuerPrivateKey: .init(issuer))
        return try certificate.serializeAsPEM().pemString
    }

    @Test("a certificate comes after all states that an order can have")
    func collecting() async throws {
        let order = Self.order()
        let script = Script([
            "/order/1": [
                .order("pending"), .order("pending"), .order("ready"), .order("processing"),
                .order("valid", #","certificate":"https://ca/chain""#),
            ],
            "/auth": [.authorization("pending"), .authorization("valid")], "/page": [.json("{}")],
            "/finalize": [.order("processing")], "/chain": [.json(try Self.certificate(for: order.key, ["a.example"]))],
        ])
        var client = try await script.client()
        let issued = try await client.completeOrder(order)
        #expect(issued.validity == 1_800_000_000..<1_807_776_000 && issued.key == order.key)
        #expect(String(decoding: issued.chain, as: UTF8.self).hasPrefix("-----BEGIN CERTIFICATE-----"))
        #expect(
            script.requests.withLock { $0.filter { ["/page", "/finalize", "/dns"].contains($0) } } == [
                "/page", "/finalize",
            ])
    }

    @Test(
        "polling goes on if the challenge was already answered, but not after another error",
        arguments: [
            ("malformed", "Unable to update challenge :: authorization must be pending", 400, true),
            ("conflict", "Challenge is already being validated", 409, true),
            ("malformed", "Request payload did not parse as JSON", 400, false),
        ])
    func alreadyAnswered(type: String, detail: String, status: Int, isIssued: Bool) async throws {
        let order = Self.order()
        let script = Script([
            "/order/1": [.order("pending"), .order("pending"), .order("valid", #","certificate":"https://ca/chain""#)],
            "/auth": [.authorization("pending")], "/page": [.problem(type, detail, status: status)],
            "/chain": [.json(try Self.certificate(for: order.key, ["a.example"]))],
        ])
        var client = try await script.client()
        let issued = try? await client.completeOrder(order)
        #expect((issued != nil) == isIssued)
        #expect(script.requests.withLock { $0.filter { $0 == "/page" } } == ["/page"])
    }

    @Test("a certificate for another key or other names is refused")
    func strangeCertificates() async throws {
        let order = Self.order()
        for (key, names) in [(ACMEClient.generateKey(), ["a.example"]), (order.key, ["b.example"])] {
            let script = Script([
                "/order/1": [.order("valid", #","certificate":"https://ca/chain""#)],
                "/chain": [.json(try Self.certificate(for: key, names))],
            ])
            var client = try await script.client()
            let failure = await #expect(throws: ACMEError.self) { try await client.completeOrder(order) }
            #expect(failure?.invalidatesOrder == true)
        }
    }

    @Test("an issuer that doesn't find the name says so, in words that are safe to show")
    func notFound() async throws {
        let error = #","error":{"type":"urn:ietf:params:acme:error:connection","detail":"no \u001b[31mway."}"#
        let script = Script([
            "/order/1": [.order("invalid")], "/auth": [.authorization("invalid", token: "t0ken", error)],
        ])
        var client = try await script.client()
        let failure = await #expect(throws: ACMEError.self) { try await client.completeOrder(Self.order()) }
        #expect(failure?.reason == .validationFailed && failure?.invalidatesOrder == true)
        #expect(failure?.detail == "a.example: no  [31mway")
    }

    @Test("an issuer that is asked too often can say when to come back, and the order stays")
    func limits() async throws {
        let script = Script(["/order": [.problem("rateLimited", "too many", status: 429, pause: 7200)]])
        var client = try await script.client()
        let failure = await #expect(throws: ACMEError.self) { try await client.createOrder(Self.spec) }
        #expect(failure?.reason == .rateLimited && failure?.retryAfter == 7200 && failure?.invalidatesOrder == false)
    }

    @Test("a nonce that is refused costs another request, and not more than ten")
    func nonces() async throws {
        let bad = ACMEResponse.problem("badNonce", "old")
        let script = Script(["/account": [bad, bad, bad, .json("{}", status: 201, location: "https://ca/7")]])
        var client = try await script.client(address: "")
        try await client.registerAccount()
        #expect(client.account.url == "https://ca/7")
        let stubborn = Script(["/account": [bad]])
        var other = try await stubborn.client(address: "")
        await #expect(throws: ACMEError.self) { try await other.registerAccount() }
        #expect(stubborn.requests.withLock { $0.count { $0 == "/account" } } == 10)
    }

    @Test("an account that the issuer has forgotten is made again, with the same key")
    func forgotten() async throws {
        let script = Script([
            "/order": [.problem("accountDoesNotExist", "who?"), .order("pending")],
            "/auth": [.authorization("pending")],
            "/account": [.json("{}", status: 201, location: "https://ca/8")],
        ])
        var client = try await script.client()
        let key = client.account.key
        let order = try await client.createOrder(Self.spec)
        #expect(client.account.url == "https://ca/8" && client.account.key == key)
        #expect(order.tokens == ["t0ken"] && order.url == "https://ca/order/1" && order.spec == Self.spec)
        #expect(order.thumbprint.utf8.count == 43)
    }

    @Test(
        "a token that is none is refused",
        arguments: ["", "../x", "a b", "<script>", "ä", String(repeating: "a", count: 201)])
    func hostileTokens(token: String) async throws {
        let script = Script(["/order": [.order("pending")], "/auth": [.authorization("pending", token: token)]])
        var client = try await script.client()
        await #expect(throws: ACMEError.self) { try await client.createOrder(Self.spec) }
    }

    @Test("an issuer can't send nodes to addresses without HTTPS")
    func hostileAddresses() async throws {
        let script = Script([
            "/order": [
                .json(
                    #"{"status":"pending","authorizations":["http://10.0.0.1/"],"finalize":""}"#,
                    location: "https://ca/1")
            ]
        ])
        var client = try await script.client()
        await #expect(throws: ACMEError.self) { try await client.createOrder(Self.spec) }
        #expect(!script.requests.withLock { $0.contains { $0.contains("10.0.0.1") } })
    }

    @Test("a thumbprint is that of RFC 7638, and a request is signed with the key")
    func signing() throws {
        let bytes = ACMEClient.generateKey()
        let (account, key) = (
            try #require(ACMEAccountKey(bytes)), try P256.Signing.PrivateKey(rawRepresentation: bytes)
        )
        let point = Array(key.publicKey.rawRepresentation)
        let (x, y) = (Base64URL.encode(point[..<32]), Base64URL.encode(point[32...]))
        let json = #"{"crv":"P-256","kty":"EC","x":"\#(x)","y":"\#(y)"}"#
        #expect(try account.thumbprint == Base64URL.encode(SHA256.hash(data: Data(json.utf8))))
        let body = try account.sign([1], for: "https://ca/x", nonce: "n", as: .account("https://ca/me"))
        let message = try JSONDecoder().decode([String: String].self, from: Data(body))
        let (header, payload) = (try #require(message["protected"]), try #require(message["payload"]))
        let text = try #require(message["signature"])
        let signature = try #require(
            Data(base64Encoded: String(text.map { $0 == "-" ? "+" : $0 == "_" ? "/" : $0 }) + "=="))
        #expect(
            key.publicKey.isValidSignature(
                try P256.Signing.ECDSASignature(rawRepresentation: signature), for: Data("\(header).\(payload)".utf8)))
    }

    @Test(
        "an issuer says in seconds or with a date when to come back",
        arguments: [
            ("120", 120), ("Thu, 01 Jan 1970 00:10:00 GMT", 500), ("Sun, 06 Nov 1994 08:49:37 GMT", 784_111_677),
            ("Thu, 01 Jan 1970 00:00:00 GMT", 0), ("-1", nil), ("soon", nil), ("Sun, 99 Nov 1994 08:49:37 GMT", nil),
        ] as [(String, Int64?)])
    func retryAfter(text: String, seconds: Int64?) {
        #expect(RetryAfter.seconds(text, now: 100) == seconds)
    }
}
