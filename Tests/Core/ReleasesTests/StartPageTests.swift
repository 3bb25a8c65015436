import SiteRules
import Testing

@testable import Releases

@Suite("A start page that isn't at the top")
struct StartPageTests {
    private static let cases: [(String, [String])] = [
        ("src/index.md,dist/index.html,dist/a/index.html", ["dist/index.html"]),
        ("a/b/index.html", ["a/b/index.html"]), ("Index.html,b.html", ["Index.html"]),
        ("My Page.html,404.html,a.css", ["My Page.html"]), ("a/Home.htm,a/b.htm", ["a/Home.htm"]),
        ("package.json,index.html,dist/index.html,demo/index.html", ["dist/index.html"]),
        ("package.json,src/App.js,public/index.html,build/index.html", ["build/index.html"]),
        ("a/index.html,_site/index.html", ["_site/index.html", "a/index.html"]),
        ("node_modules/a/index.html,layouts/index.html", []), ("index.html,dist/index.html", []),
        ("a.html,b.html", []),
    ]

    @Test("is found, the most likely first", arguments: cases)
    func found(files: String, expected: [String]) throws {
        #expect(StartPageSearch.candidates(in: try site(files.split(separator: ",").map(String.init))) == expected)
    }

    @Test("isn't offered if it would lose its password")
    func password() throws {
        let files = try site("a/index.html", "b/index.html", "dist/a/index.html")
        let found = StartPageSearch.candidates(in: files, headers: HeaderRules(Array("/a/*\n  Basic-Auth: a:b".utf8)))
        #expect(found == ["b/index.html"])
    }

    @Test("brings its folder and the project's rules, and nothing else")
    func selection() throws {
        let files = try site("netlify.toml", "a/Home.html", "a/index.html.gz", "a/b/c", "ab/c").files
        var paths: [String] = []
        try StartPage("./a/Home.html").select(from: files) { path, _ in paths.append(path) }
        #expect(paths == ["Home.html", "b/c", "index.html", "netlify.toml"])
        #expect(throws: ImportError.startPageMissing(path: "a")) { try StartPage("a").select(from: files) { _, _ in } }
    }

    @Test("is refused if another page would lose its password")
    func movedPassword() throws {
        let files = try site("_headers", "a/index.html", "a/b/c").files
        func check(_ pattern: String) throws {
            let rules = HeaderRules(Array("\(pattern)\n  Basic-Auth: a:b".utf8))
            try StartPage("a/index.html").checkPasswords(of: files) { _ in rules }
        }
        for pattern in ["/*", "/b/*"] { try check(pattern) }
        #expect(throws: ImportError.passwordLost(path: "a/b/c", newPath: "b/c")) { try check("/a/b/*") }
    }
}
