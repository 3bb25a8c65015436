import Testing

@testable import SiteRules

@Suite("The one spelling of paths")
struct RulePathTests {
    @Test(
        "Different spellings of an address are the same",
        arguments: [
            ("/a/b", "/a/b"), ("//a///b/", "/a/b/"), ("/%61%2Fb", "/a%2Fb"), ("/caf\u{E9}", "/caf%C3%A9"),
            ("/a/./b/../c", "/a/c"),
            ("/../..", "/"), ("/a/..", "/"), ("/a/b/..", "/a/"), ("/%2e%2e/x", "/x"), ("/100%", "/100%25"),
            ("/a%zz", "/a%25zz"),
            ("", "/"), ("/a b", "/a%20b"), ("/\\\\evil.example", "/%5C%5Cevil.example"),
            ("/..%2f..%2fetc", "/..%2F..%2Fetc"),
        ])
    func canonical(text: String, expected: String) {
        #expect(RulePath.canonical(text.utf8) == expected)
        #expect(RulePath.canonical(expected.utf8) == expected)
    }

    @Test("What no file can have is no path", arguments: ["/a%2Fb", "/%FF", "/%00"])
    func undecodable(path: String) { #expect(RulePath.decoded(path) == nil) }

    @Test("A decoded path comes back as it was", arguments: ["/a b", "/100%25", "/caf\u{E9}", "/a%2Fb", "/q?x#y"])
    func roundTrip(path: String) { #expect(RulePath.decoded(RulePath.canonical(decoded: path)) == path) }
}
