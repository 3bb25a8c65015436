import Testing
import Wire

@testable import WebServer

/// Pages that the node's settings protect, whatever the site says, and what might lead around that.
@Suite("Private pages")
struct PrivatePagesTests {
    private static let files = [
        "index.html": "home", "404.html": "nothing", "style.css": "a {}",
        "secret/index.html": "hidden", "secret/plan.txt": "hidden", "secret/404.html": "hidden",
        "secret/ä b.txt": "hidden", "secret.html": "hidden", "secret.html.gz": "hidden",
        "_redirects": "/open/* /secret/:splat 200\n/old /secret/plan.txt 200!\n/lost /secret/404.html 404",
        "_headers": "/*\n  Cache-Control: public, max-age=600\n  CDN-Cache-Control: max-age=600",
    ].mapValues { Array($0.utf8) }

    /// The credentials `ann:one`, and others.
    private static let (ann, wrong, ben) = (
        "Authorization: Basic YW5uOm9uZQ==", "Authorization: Basic YW5uOnR3bw==", "Authorization: Basic YmVuOm9uZQ=="
    )

    private static func area(_ path: String, _ name: String = "ann", cost: UInt = 4) throws -> PrivateArea {
        PrivateArea(path: path, users: [name: try PasswordHash(of: "one", cost: cost)])
    }

    private static func with(_ areas: [PrivateArea], _ body: (TestServer, PrivatePages) async throws -> Void)
        async throws
    {
        let pages = PrivatePages(areas)
        try await TestServer.with(files: files, configure: { $0.privatePages = pages }) { try await body($0, pages) }
    }

    @Test(
        "no address leads around the password",
        arguments: [
            "/secret", "/secret/", "/secret/index.html", "/secret/index", "/secret/plan.txt", "//secret//plan.txt",
            "/x/../secret/plan.txt", "/./secret/plan.txt", "/%73ecret/plan.txt", "/secret/%C3%A4%20b.txt",
            "/secret/a%CC%88%20b.txt", "/open/plan.txt", "/old", "/lost", "/secret/nothing", "/secret.html",
            "/secret.html.gz", "/secret/plan.txt?a=b", "http://a/secret/plan.txt",
        ])
    func closed(path: String) async throws {
        try await Self.with([Self.area("/Secret")]) { server, _ async throws in
            for fields in [[], [Self.wrong], [Self.ben], ["Range: bytes=0-1"], ["If-None-Match: *"]] {
                for method in ["GET", "HEAD"] {
                    let refused = try await server.get(path, method: method, fields)
                    // A page for 404 that is private is none for others.
                    if path == "/lost" {
                        #expect(refused.status == 404)
                    } else {
                        #expect(refused.status == 401 && refused["WWW-Authenticate"]?.hasPrefix("Basic ") == true)
                    }
                    #expect(!refused.text.contains("hidden") && refused["ETag"] == nil)
                }
            }
            let page = try await server.get(path, [Self.ann])
            #expect(page.text == "hidden" || page.status == 301)
            // Caches on the way would hand it to everybody.
            #expect(page["Cache-Control"] == "private, no-cache" && page["CDN-Cache-Control"] == nil)
        }
    }

    @Test(
        "what is not private is served as before, and no name is asked for", arguments: ["/", "/style.css", "/secrets"])
    func open(path: String) async throws {
        try await Self.with([Self.area("/secret")]) { server, _ async throws in
            let page = try await server.get(path)
            #expect(page.status == (path == "/secrets" ? 404 : 200))
            #expect(page["Cache-Control"] != "private, no-cache")
        }
    }

    @Test("the whole site can be private, and the node still says how it is")
    func wholeSite() async throws {
        try await Self.with([Self.area("/")]) { server, _ async throws in
            for path in ["/", "/style.css", "/nothing", "/a%2Fb", "/%FF"] {
                #expect(try await server.get(path).status == 401, "\(path)")
            }
            #expect(try await server.get("/style.css", [Self.ann]).text == "a {}")
            #expect(try await server.get("/.bramble/health").status == 200)
        }
    }

    @Test("of two areas the narrower one counts, and the page for 404 is there for its visitors, too")
    func narrower() async throws {
        try await Self.with([Self.area("/"), Self.area("/secret", "ben")]) { server, _ async throws in
            #expect(try await server.get("/secret/plan.txt", [Self.ann]).status == 401)
            #expect(try await server.get("/secret/plan.txt", [Self.ben]).status == 200)
            #expect(try await server.get("/", [Self.ben]).status == 401)
        }
    }

    @Test("requests in a row are answered in their order, each by what its own password is worth")
    func pipelined() async throws {
        try await Self.with([Self.area("/secret")]) { server, _ async throws in
            let statuses = try await server.client { client in
                let fields = [Self.ann, Self.wrong, "X-A: b", Self.ann, Self.ben]
                client.send(
                    fields.map { "GET /secret/plan.txt HTTP/1.1\r\nHost: a\r\n\($0)\r\n\r\n" }.joined()
                        + "GET / HTTP/1.1\r\nHost: a\r\n\r\n")
                return try (0..<6).map { _ in try client.reply().status }
            }
            #expect(statuses == [200, 401, 401, 200, 401, 200])
        }
    }

    @Test("while passwords are compared, others are served")
    func others() async throws {
        let pages = PrivatePages([try Self.area("/secret", cost: 13)])
        let configure = { (configuration: inout HTTPServer.Configuration) in
            (configuration.privatePages, configuration.threads) = (pages, 1)
        }
        try await TestServer.with(files: Self.files, configure: configure) { server async throws in
            let port = server.port
            let waits = try await Client.blocking {
                // Some of them wait for each other.
                let guessers = try (0..<6).map { _ in try Client(port: port) }
                for (number, guesser) in guessers.enumerated() {
                    let pair = ["YW5uOjA=", "YW5uOjE=", "YW5uOjI=", "YW5uOjM=", "YW5uOjQ=", "YW5uOjU="][number]
                    guesser.send("GET /secret/ HTTP/1.1\r\nHost: a\r\nAuthorization: Basic \(pair)\r\n\r\n")
                }
                let other = try Client(port: port)
                other.send("GET / HTTP/1.1\r\nHost: a\r\n\r\n")
                guard try other.reply().status == 200 else { return false }
                let isWaiting = guessers.contains { !$0.hasAnswer }
                return try isWaiting && guessers.allSatisfy { try $0.reply().status == 401 }
            }
            #expect(waits)
        }
    }

    @Test("after ten wrong passwords a visitor has to wait, also with the right one, and others need not")
    func guesses() async throws {
        try await Self.with([Self.area("/secret")]) { server, _ async throws in
            // On a busy machine, the first ones may be forgotten meanwhile.
            var wrong = 0
            while wrong < 100, try await server.get("/secret/", [Self.wrong]).status == 401 { wrong += 1 }
            #expect((AuthFailureLimiter.maxFailures..<100).contains(wrong))
            let refused = try await server.get("/secret/", [Self.ann])
            #expect(refused.status == 429 && refused["Retry-After"] != nil)
            #expect(try await server.get("/").status == 200)
            let other = try await server.client(stranger: true) { client in
                client.send("GET /secret/ HTTP/1.1\r\nHost: a\r\n\(Self.ann)\r\n\r\n")
                return try client.reply().status
            }
            #expect(other == 200)
        }
    }

    @Test("many requests with a right password are no guesses")
    func images() async throws {
        try await Self.with([Self.area("/secret")]) { server, _ async throws in
            for _ in 0..<50 { #expect(try await server.get("/secret/plan.txt", [Self.ann]).status == 200) }
        }
    }

    @Test("what is private may change at any time, and an old password is worth nothing then")
    func changes() async throws {
        try await Self.with([]) { server, pages async throws in
            #expect(try await server.get("/secret/").status == 200)
            pages.setAreas([try Self.area("/secret")])
            #expect(try await server.get("/secret/").status == 401)
            #expect(try await server.get("/secret/", [Self.ann]).status == 200)
            pages.setAreas([PrivateArea(path: "/secret", users: ["ann": try PasswordHash(of: "two", cost: 4)])])
            #expect(try await server.get("/secret/", [Self.ann]).status == 401)
            #expect(try await server.get("/secret/", [Self.wrong]).status == 200)
        }
    }

    @Test("a hash is what others make of the same password, and tells two passwords apart")
    func hashes() throws {
        // The example in PHP's manual.
        let known = PasswordHash("$2y$07$BCryptRequires22Chrcte/VlQH0piJtjXl.0t1XkA8pw9dMXTpOq")
        #expect(known.matches(Array("rasmuslerdorf".utf8)) && !known.matches(Array("rasmuslerdorF".utf8)))
        let hash = try PasswordHash(of: "pässword", cost: 4)
        #expect(hash.text.hasPrefix("$2b$04$") && hash.text.utf8.count == 60)
        #expect(hash.matches(Array("pässword".utf8)) && !hash.matches(Array("passwort".utf8)) && !hash.matches([]))
        #expect(!hash.matches(Array("pässword\0x".utf8)) && !PasswordHash("*0").matches(Array("a".utf8)))
        #expect(throws: PasswordHash.Failure.tooLong) { try PasswordHash(of: String(repeating: "a", count: 73)) }
    }
}
