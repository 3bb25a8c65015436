import Settings

@testable import SiteRules

extension FuzzTarget {
    private static let paths = ["/", "/a", "/a/", "/a/b/c", "/%2F", "/x%20y", "/index.html"]

    /// A site's `_redirects`, with requests for a few paths.
    static let redirects = FuzzTarget("redirects", maxLength: 400) {
        [
            "/a/* /b/:splat 301!\n/c id=:id /d/:id#top 302 Language=de,en",
            "https://a.example/x* https://b.example:8080/:splat?q=1",
            "\u{FEFF}/:year/:name.html\t/:name-:year 200 # remark\r\n/* /404.html 404",
        ].map { Array($0.utf8) }
    } check: { bytes throws(Violation) in
        let rules = RedirectRules(bytes)
        try require(rules.problems.allSatisfy { $0.line > 0 && !$0.reason.isEmpty }, "a problem without a place")
        for path in paths {
            let request = RuleRequest(
                path: path, query: "id=%2F%2Fevil.example&x", host: "a.example", acceptLanguage: "de")
            for onlyForced in [false, true] {
                switch rules.decision(for: request, onlyForced: onlyForced) {
                case nil: break
                case .redirect(let location, let status):
                    try require((300..<400).contains(status), "a redirect with \(status)")
                    try require(!location.hasPrefix("//"), "a redirect to another site: \(location)")
                    try require(location.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F }, "no field can have \(location)")
                case .proxy(_, let path):
                    let isValid = path.utf8.first == 0x2F && path.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F }
                    try require(isValid, "a broken request: \(path)")
                case .rewrite(let path, _):
                    try require(RulePath.canonical(path.utf8) == path, "another spelling of a path: \(path)")
                }
            }
        }
    }

    /// A site's `netlify.toml`, and the section that it becomes.
    static let netlify = FuzzTarget("netlify", maxLength: 600) {
        [
            "[[redirects]]\nfrom='/a/*'\nto=\"/b\\n\"\nforce=true\nquery={a=':a'}\nconditions={Role=['x']}",
            "[[headers]]\nfor='*.css'\n[headers.values]\nBasic-Auth='a:b'\nLink=[\"a\\nb\", 1]",
        ].map { Array($0.utf8) }
    } check: { bytes throws(Violation) in
        let rules = NetlifyRules(bytes)
        var file = MergedRuleFile(bytes)
        file.section = rules.redirects + rules.headers
        try require(file.section.allSatisfy { $0.utf8.allSatisfy { $0 >= 0x20 } }, "a value has left its line")
        try require(file.section.isEmpty || MergedRuleFile(file.content) == file, "the section can't be found again")
    }

    /// A site's `_headers`, with requests for a few paths.
    static let headers = FuzzTarget("headers", maxLength: 400) {
        [
            "/*\n  X-A: 1\n  ! X-B\n/a/*.css\n  X-C: :splat\n  Basic-Auth: a:b c:d",
            "https://:x.a.example/:y\nX-D: :x :y",
        ].map { Array($0.utf8) }
    } check: { bytes throws(Violation) in
        let rules = HeaderRules(bytes)
        for path in paths {
            for field in rules.changes(for: path, host: "x.a.example").fields {
                try require(HeaderField.isValidName(field.name), "no field has the name \(field.name)")
                try require(
                    !field.value.utf8.contains { $0 < 0x20 && $0 != 9 || $0 == 0x7F }, "a control character in a value")
            }
            if let credentials = rules.credentials(for: path, path: path) {
                try require(!credentials.accepts([]) && !credentials.accepts([UInt8(ascii: ":")]), "nobody is let in")
            }
        }
    }
}
