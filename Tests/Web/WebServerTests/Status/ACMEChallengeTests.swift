import Testing

@testable import WebServer

@Suite("What an issuer of certificates asks a node for")
struct ACMEChallengeTests {
    private static var endpoints: NodeEndpoints {
        var endpoints = NodeEndpoints.test(serving: false, isInsider: { _ in false })
        endpoints.acmeKeyAuthorization = { token, _ in token == "t0ken" ? "t0ken.key" : nil }
        return endpoints
    }

    @Test("a node without a site answers")
    func withoutSite() async throws {
        try await TestServer.with(files: nil, endpoints: Self.endpoints) { server async throws in
            let reply = try await server.get("/.well-known/acme-challenge/t0ken")
            #expect(reply.status == 200 && reply.text == "t0ken.key")
            #expect(try await server.get("/.well-known/acme-challenge/other").status == 503)
        }
    }

    @Test("its answer goes before the site's redirects, and other tokens are the site's")
    func beforeRules() async throws {
        let files = [
            "_redirects": Array("/.well-known/* https://elsewhere.example/:splat 301!".utf8),
            "index.html": Array("home".utf8),
        ]
        try await TestServer.with(files: files, endpoints: Self.endpoints) { server async throws in
            #expect(try await server.get("/.well-known/acme-challenge/t0ken").text == "t0ken.key")
            let other = try await server.get("/.well-known/acme-challenge/other")
            #expect(other["Location"] == "https://elsewhere.example/acme-challenge/other")
        }
    }
}
