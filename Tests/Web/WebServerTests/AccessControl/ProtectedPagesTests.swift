import Testing

@testable import WebServer

/// Pages with a password, and what might lead around it.
@Suite("Pages with a password")
struct ProtectedPagesTests {
    private static let files = [
        "index.html": "home", "secret/index.html": "hidden", "secret/plan.txt": "hidden", "secret.html.gz": "hidden",
        "secret.html": "hidden",
        "_headers":
            "/*\n  Cache-Control: public, max-age=600\n/secret/*\n  Basic-Auth: ann:one\n/secret.html\n  Basic-Auth: ann:one",
        "_redirects": "/open/* /secret/:splat 200\n/gone.html /404.html 404!", "gone.html": "old",
        "404.html": "nothing",
    ].mapValues { Array($0.utf8) }

    @Test(
        "no address leads around the password",
        arguments: [
            "/secret/", "/secret/index.html", "/secret/index", "/secret/plan.txt", "//secret//plan.txt",
            "/x/../secret/plan.txt",
            "/%73ecret/plan.txt", "/open/plan.txt", "/secret.html", "/secret.html.gz", "/secret",
        ])
    func closed(path: String) async throws {
        try await TestServer.with(files: Self.files) { server async throws in
            let refused = try await server.get(path)
            if path == "/secret" && refused.status == 301 { return }
            #expect(refused.status == 401 && refused["WWW-Authenticate"]?.hasPrefix("Basic ") == true)
            #expect(!refused.text.contains("hidden"))
            #expect(try await server.get(path, ["Authorization: Basic YW5uOnR3bw=="]).status == 401)
            let page = try await server.get(path, ["Authorization: Basic YW5uOm9uZQ=="])
            #expect(page.status == 200 && page.text == "hidden")
            // Caches on the way would hand it to everybody.
            #expect(page["Cache-Control"] == "private, no-cache")
        }
    }

    @Test(
        "the rules themselves, with their passwords, are shown to nobody",
        arguments: ["/_headers", "/_redirects", "/_headers.gz"])
    func rules(path: String) async throws {
        var files = Self.files
        files["_headers.gz"] = [1]
        try await TestServer.with(files: files) { server async throws in
            #expect(try await server.get(path).status == 404)
            #expect(try await server.get("/")["Cache-Control"] == "public, max-age=600")
        }
    }

    @Test("a page that a rule calls gone is gone at each of its addresses", arguments: ["/gone.html", "/gone"])
    func gone(path: String) async throws {
        try await TestServer.with(files: Self.files) { server async throws in
            let reply = try await server.get(path)
            #expect(reply.status == 404 && reply.text == "nothing")
        }
    }

    @Test("what was open in the release before is closed by the next one")
    func neighbour() async throws {
        let asset = "in/app-5XQ3T7KL.js"
        try await TestServer.with(files: [asset: [1], "index.html": [1]]) { server async throws in
            #expect(try await server.get("/" + asset).status == 200)
            let rules = Array("/in/*\n  Basic-Auth: ann:one".utf8)
            try TestServer.activate(["index.html": [2], "_headers": rules], server.store, server.site)
            #expect(try await server.get("/" + asset).status == 401)
        }
    }

    @Test("the page for 404 is not kept for a year, and is when it is asked for itself")
    func notFoundPage() async throws {
        let files = ["404.html": "nothing", "_headers": "/*\n  Cache-Control: max-age=31536000"].mapValues {
            Array($0.utf8)
        }
        try await TestServer.with(files: files) { server async throws in
            #expect(try await server.get("/new")["Cache-Control"] == "no-cache")
            #expect(try await server.get("/404.html")["Cache-Control"] == "max-age=31536000")
            #expect(try await server.get("/new")["Cache-Control"] == "no-cache")
        }
    }

    @Test("a page in place of a missing file is not kept for long")
    func standIn() async throws {
        let files = [
            "index.html": "app", "_redirects": "/* /index.html 200",
            "_headers": "/assets/*\n  Cache-Control: max-age=31536000, immutable",
            "assets/a.js": "1",
        ].mapValues { Array($0.utf8) }
        try await TestServer.with(files: files) { server async throws in
            #expect(try await server.get("/assets/a.js")["Cache-Control"] == "max-age=31536000, immutable")
            for _ in 0..<2 {
                let page = try await server.get("/assets/b.js")
                #expect(page.text == "app" && page["Cache-Control"] == "no-cache")
            }
        }
    }
}
