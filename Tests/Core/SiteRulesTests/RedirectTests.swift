import Testing
import Wire

@testable import SiteRules

/// What the examples in WebServerTests leave open.
@Suite("_redirects")
struct RedirectTests {
    private func answer(
        _ rules: String, _ path: String, query: String? = nil, host: String? = "example.org", isSecure: Bool = false,
        languages: String? = nil
    ) -> RedirectRules.Decision? {
        RedirectRules(Array(rules.utf8)).decision(
            for: RuleRequest(path: path, query: query, host: host, isSecure: isSecure, acceptLanguage: languages))
    }

    @Test("A star inside a word takes the rest of the address")
    func starInWord() {
        #expect(answer("/inbox* / 301", "/inbox-old/3") == .redirect(to: "/", status: 301))
        #expect(
            answer("/.well-known/webfinger* https://a.example/.well-known/webfinger:splat", "/.well-known/webfinger")
                == .redirect(to: "https://a.example/.well-known/webfinger", status: 301))
    }

    @Test("A rule for a host also matches it with a trailing dot")
    func trailingDot() {
        #expect(answer("http://example.org/a /b", "/a", host: "example.org.") == .redirect(to: "/b", status: 301))
        let removal = "http://example.org./* http://example.org/:splat 301!"
        #expect(answer(removal, "/a", host: "example.org.") == .redirect(to: "http://example.org/a", status: 301))
        #expect(answer(removal, "/a") == nil)
    }

    @Test("Placeholders are filled in after a #, too")
    func fragment() {
        #expect(answer("/a/* /docs/#:splat 302", "/a/b/c") == .redirect(to: "/docs/#b/c", status: 302))
        #expect(answer("/a/:id /b#n-:id", "/a/7", query: "x=1") == .redirect(to: "/b?x=1#n-7", status: 301))
        #expect(answer("/a/* /b#:~:text=c", "/a/x") == .redirect(to: "/b#:~:text=c", status: 301))
    }

    @Test("A parameter without a placeholder must have its value")
    func parameter() {
        let rules = "/client/* go-get=1 /golang/client.html 200"
        #expect(answer(rules, "/client/pkg", query: "go-get=1") == .rewrite(path: "/golang/client.html", status: 200))
        #expect(answer(rules, "/client/pkg", query: "go-get=2") == nil)
        #expect(answer(rules, "/client/pkg") == nil)
    }

    @Test("Only the language that a visitor likes best counts")
    func language() {
        let rules = "/a /zh/ 302 Language=zh\n/a /en/ 302 Language=en,fr\n/a /other/ 302"
        #expect(answer(rules, "/a", languages: "en-US,en;q=0.9,zh;q=0.8") == .redirect(to: "/en/", status: 302))
        #expect(answer(rules, "/a", languages: "de;q=0.5, zh-TW") == .redirect(to: "/zh/", status: 302))
        #expect(answer(rules, "/a", languages: "de, en;q=0.1") == .redirect(to: "/other/", status: 302))
        #expect(answer(rules, "/a") == .redirect(to: "/other/", status: 302))
    }

    @Test(
        "A rule that leads back to the same address is passed over",
        arguments: ["/a", "/a#top", "http://example.org/a"])
    func circle(target: String) {
        #expect(answer("/a \(target) 301!\n/a /b", "/a") == .redirect(to: "/b", status: 301))
    }

    @Test("What a visitor types can't lead to another site")
    func openRedirects() {
        #expect(
            answer("/go to=:to /:to 302", "/go", query: "to=/evil.example")
                == .redirect(to: "/%2Fevil.example", status: 302))
        #expect(answer("/x/:a /find?q=:a", "/x/1&admin=1") == .redirect(to: "/find?q=1%26admin%3D1", status: 301))
        #expect(
            answer("/b/* /:splat", RulePath.canonical("/b/\\evil.example".utf8))
                == .redirect(to: "/%5Cevil.example", status: 301))
    }

    @Test("The own address with 200 is a page of this site, another one is refused")
    func ownAddress() {
        let rules = RedirectRules(
            Array("https://a.example/ https://a.example/en/ 200!\nhttps://b.example/ https://a.example/en/ 200!".utf8))
        let request = RuleRequest(path: "/", host: "a.example", isSecure: true)
        #expect(rules.decision(for: request, onlyForced: true) == .rewrite(path: "/en/", status: 200))
        #expect(rules.hasProxyRules && rules.problems.isEmpty)
    }

    @Test("What another web server answers can be shown, and visitors don't choose which one")
    func fetches() throws {
        let rules = RedirectRules(
            Array(
                """
                /api/* https://API.example.org:8443/v1/:splat 200
                /one id=:id http://[fd00::1]/item/:id?full=1 200!
                /two https://api.example.org 200
                /c/:host/* https://:host.example.org/:splat 200
                /gone https://api.example.org/gone 404
                /own http://127.0.0.1:8000/ 200
                /mapped http://[::ffff:169.254.169.254]/ 200
                """.utf8))
        #expect(rules.problems.map(\.line) == [4, 5, 6, 7] && rules.hasProxyRules && rules.count == 3)
        let origin = try #require(WebOrigin("https://api.example.org:8443"))
        let request = RuleRequest(path: "/api/a%2Fb/c", query: "d=e")
        #expect(rules.decision(for: request) == .proxy(origin, path: "/v1/a%2Fb/c?d=e"))
        let one = try #require(WebOrigin("http://[fd00::1]"))
        #expect(
            rules.decision(for: RuleRequest(path: "/one", query: "id=5"), onlyForced: true)
                == .proxy(one, path: "/item/5?full=1"))
        let two = try #require(WebOrigin("https://api.example.org"))
        #expect(rules.decision(for: RuleRequest(path: "/two")) == .proxy(two, path: "/"))
    }

    @Test("A long list is read to its limit, and the rest is named")
    func limit() {
        let rules = RedirectRules(Array(String(repeating: "/a /b\n", count: RuleFile.maxLines + 5).utf8))
        #expect(rules.count == RuleFile.maxLines)
        #expect(rules.problems.map(\.line) == [RuleFile.maxLines + 1])
    }

    @Test("A redirect that a page stands before is named")
    func shadowed() {
        let rules = RedirectRules(Array("/a /b\n/a /b 301!\n/a /a.html 200\n/c /d\n/* /e".utf8))
        #expect(rules.shadowedRedirects { path, _ in path == "/a" }.map(\.line) == [1])
    }

    @Test(
        "Redirects that never end are named",
        arguments: [
            ("/a1 /a2\n/a2 /a1", [1, 2]), ("/slash /slash/\n/slash/ /slash", [1, 2]), ("/pl/* /pl/x/:splat", [1]),
            ("/* /en/:splat 302", [1]), ("/* /en/:splat 302\n/en/* /en.html 200", [1]), ("/a /b\n/b /c\n/c /there", []),
            ("/en/* /en.html 200\n/* /en/:splat 302", []), ("/a /there\n/there /a", []), ("/x https://a.example/x", []),
            ("/there /a!\n/a /there", []),
        ])
    func endless(text: String, lines: [Int]) {
        #expect(RedirectRules(Array(text.utf8)).redirectLoops { $0 == "/there" }.map(\.line) == lines)
    }

    @Test(
        "Problems say what to do",
        arguments: [
            ("/\u{200B}a /b", "U+200B"), ("/a\n/b 200", "one line"), ("/a/*/b /c", "only at its end"),
            ("/a /b 200 Country=de", "tell visitors apart"), ("a /b", "must start with /"),
            ("/b7?id=3&x=1 /new 301", "/b7 id=3 x=1 /new-page"), ("/a //b.example/c", "Write https:"),
        ])
    func problems(line: String, words: String) {
        let problems = RedirectRules(Array(line.utf8)).problems
        #expect(problems.first?.reason.contains(words) == true, "\(problems)")
    }
}
