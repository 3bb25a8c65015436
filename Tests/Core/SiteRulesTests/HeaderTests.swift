import Testing

@testable import SiteRules

/// What the examples in WebServerTests leave open.
@Suite("_headers")
struct HeaderTests {
    private func value(_ name: String, _ rules: String, _ path: String, host: String? = nil) -> String? {
        HeaderRules(Array(rules.utf8)).changes(for: path, host: host).fields.first { $0.name.lowercased() == name }?
            .value
    }

    @Test("Where a field has one value, the later block counts")
    func single() {
        let rules = "/assets/*\n  Cache-Control: max-age=9\n  Cache-Control: immutable\n/*\n  Cache-Control: no-cache"
        #expect(value("cache-control", rules, "/assets/a.js") == "no-cache")
        #expect(value("cache-control", String(rules.prefix(64)), "/assets/a.js") == "max-age=9, immutable")
    }

    @Test("A field of the server's own can be taken away")
    func removal() {
        let changes = HeaderRules(Array("/*\n  ! X-Content-Type-Options".utf8)).changes(for: "/", host: nil)
        #expect(!changes.keepsDefault("x-content-type-options"))
        #expect(changes.keepsDefault("referrer-policy"))
    }

    @Test("A host's pattern has names for single labels")
    func hosts() {
        let rules = "https://:project.example.dev/*\n  X-Project: :project"
        #expect(value("x-project", rules, "/a", host: "blog.example.dev") == "blog")
        #expect(value("x-project", rules, "/a", host: "a.b.example.dev") == nil)
        #expect(value("x-project", rules, "/a", host: "blog.example.dev.") == "blog")
        #expect(value("x-project", rules, "/a") == nil)
    }

    @Test(
        "A password protects a page at each of its addresses",
        arguments: [
            ("/secret.html", "/secret", "/secret.html"), ("/secret", "/secret.html", "/secret.html"),
            ("/club/*", "/club/", "/club/index.html"), ("/club/", "/club/index.html", "/club/index.html"),
            ("/club/*", "/elsewhere", "/club/plan.txt"), ("/secret.html", "/secret.html.gz", "/secret.html.gz"),
            ("/priv\u{E9}/*", "/prive\u{301}/", "/prive\u{301}/index.html"),
            ("/priv%C3%A9/*", "/prive\u{301}/a", "/prive\u{301}/a.html"),
            ("/club", "/club/plan.txt", "/club/plan.txt"), ("/club/", "/club/a/b", "/club/a/b.html"),
            ("https://example.org/secret/*", "/secret/", "/secret/index.html"),
        ])
    func passwords(block: String, address: String, file: String) throws {
        let rules = HeaderRules(Array("\(block)\n  Basic-Auth: ann:one bob:two".utf8))
        let credentials = try #require(rules.credentials(for: address, path: file))
        #expect(credentials.accepts(Array("bob:two".utf8)))
        for wrong in ["", ":", "bob:one", "bob:twoo", "bob:tw", "ann:one bob:two"] {
            #expect(!credentials.accepts(Array(wrong.utf8)))
        }
        #expect(rules.credentials(for: "/open", path: "/open.html") == nil)
    }

    @Test("Of two blocks with passwords, the narrower one counts")
    func narrowest() throws {
        let rules = HeaderRules(Array("/a/b/*\n  Basic-Auth: x:1\n/a/*\n  Basic-Auth: y:2".utf8))
        let credentials = try #require(rules.credentials(for: "/a/b/c", path: nil))
        #expect(credentials.accepts(Array("x:1".utf8)) && !credentials.accepts(Array("y:2".utf8)))
    }

    @Test(
        "A line that should have asked for a password is not lost silently",
        arguments: [
            "/a/*\n  Basic-Auth: secret", "/a/*\n  Basic-Auth:", "/a/*\n  Basic-Auth ann:pw",
            "/a b/*\n  Basic-Auth: ann:pw",
            "a/*\n  basic-auth: ann:pw", "Basic-Auth: ann:pw", "/a\n  BasicAuth: ann:pw", "/a\n  Basic_Auth: ann:pw",
            "/a\n  Basic\u{2013}Auth: ann:pw", "/a\n  Basic-Auth: ann:pw, ben:x", "/a\n  Basic-Auth: \"ann:pw\"",
        ])
    func lostPasswords(text: String) {
        #expect(HeaderRules(Array(text.utf8)).brokenPasswordRule != nil)
        #expect(HeaderRules([0xFF, 0xFE] + text.utf8.flatMap { [$0, 0] }).brokenPasswordRule != nil)
        #expect(HeaderRules(Array("/a/*\n  Basic-Auth: ann:pw\n  X:\n  Y y".utf8)).brokenPasswordRule == nil)
    }

    @Test("A password that protects nothing is named, and the line that a broken path has cost")
    func useless() {
        let rules = HeaderRules(Array("/P/*\n  Basic-Auth: a:b\n/q\n  Basic-Auth: a:b\nr/*\n\n  Basic-Auth: a:b".utf8))
        #expect(rules.unusedPasswordRules(in: ["p/x.txt", "q/index.html"]).map(\.line) == [1])
        #expect(rules.brokenPasswordRule?.line == 5)
    }

    @Test("A path without its slash does not hand its fields to the block above")
    func brokenPath() {
        let rules = "/*\n  X-A: 1\nassets/*\n  Cache-Control: immutable\n/b\n  X-B: 2"
        #expect(
            value("cache-control", rules, "/") == nil && value("x-a", rules, "/") == "1"
                && value("x-b", rules, "/b") == "2")
    }

    @Test("A password line that can't be read lets nobody in")
    func unreadablePassword() throws {
        let rules = HeaderRules(Array("/a/*\n  Basic-Auth: secret".utf8))
        #expect(rules.problems.map(\.line) == [2])
        #expect(try #require(rules.credentials(for: "/a/b", path: nil)).accepts(Array("secret".utf8)) == false)
    }
}
