import Testing

@Suite("X-Served-From in _headers")
struct ServedFromTests {
    @Test("it is sent with the site's pages, but not with the health endpoint, which probes read")
    func fromRules() async throws {
        let files = ["index.html": "hello", "_headers": "/*\n  X-Served-From: attic"].mapValues { Array($0.utf8) }
        try await TestServer.with(files: files) { server async throws in
            let (page, health) = (try await server.get("/"), try await server.get("/.bramble/health"))
            #expect(page["X-Served-From"] == "attic" && health["X-Served-From"] == nil)
        }
    }
}
