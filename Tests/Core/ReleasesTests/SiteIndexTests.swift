import Testing

@testable import Releases

/// What an answer is, without the details of the file.
enum Answer: Equatable, Sendable {
    case file(String)
    case redirect(String)
    case notFound(String?)

    init(_ resolution: SiteIndex.Resolution) {
        switch resolution {
        case .file(let file): self = .file(file.path)
        case .redirect(let target): self = .redirect(target)
        case .notFound(let file): self = .notFound(file?.path)
        }
    }
}

struct SiteIndexTests {
    private func index(_ paths: [String]) throws -> SiteIndex {
        SiteIndex(
            try Manifest(
                entries: paths.map { Manifest.Entry(path: $0, object: ObjectID(hashing: Array($0.utf8)), size: 1) }))
    }

    // The table in the module's page, row by row.
    @Test(
        "a request path is answered as the table says",
        arguments: [
            ("/a.css", ["a.css"], .file("a.css")),
            ("/x.html", ["x.html"], .file("x.html")),
            ("/", ["index.html"], .file("index.html")),
            ("/", ["a.css"], .notFound(nil)),
            ("/dir/", ["dir/index.html"], .file("dir/index.html")),
            ("/dir", ["dir/index.html"], .redirect("/dir/")),
            ("/dir/index.html", ["dir/index.html"], .file("dir/index.html")),
            ("/dir/", ["dir/a.css"], .notFound(nil)),
            ("/dir", ["dir/a.css"], .notFound(nil)),
            ("/x", ["x.html"], .file("x.html")),
            ("/x/", ["x.html"], .redirect("/x")),
            ("/x", ["x.html", "x/index.html"], .file("x.html")),
            ("/x/", ["x.html", "x/index.html"], .file("x/index.html")),
            ("/x", ["x", "x.html"], .file("x")),
            ("/x/", ["x", "x.html"], .notFound(nil)),
            ("/X", ["x.html"], .notFound(nil)),
            ("/x.html/", ["x.html"], .notFound(nil)),
            ("/none", ["404.html", "dir/404.html"], .notFound("404.html")),
            ("/dir/none", ["404.html", "dir/404.html"], .notFound("dir/404.html")),
            ("/dir/deep/none", ["404.html", "dir/404.html"], .notFound("dir/404.html")),
            ("/dirx", ["404.html", "dir/404.html"], .notFound("404.html")),
            ("/none", ["dir/404.html"], .notFound(nil)),
            // Programs that know no longer names than 8.3.
            ("/", ["index.htm"], .file("index.htm")),
            ("/", ["index.htm", "index.html"], .file("index.html")),
            ("/old/", ["old/index.htm"], .file("old/index.htm")),
            ("/old", ["old/index.htm"], .redirect("/old/")),
            ("/x", ["x.htm"], .file("x.htm")),
            ("/x/", ["x.htm"], .redirect("/x")),
            ("/x", ["x.htm", "x.html"], .file("x.html")),
            ("/x", ["x", "x.htm"], .file("x")),
            ("/x/", ["x", "x.htm"], .notFound(nil)),
            ("/x", ["x.htm", "x/index.html"], .redirect("/x/")),
            ("/x", ["x.htm", "x/index.htm"], .redirect("/x/")),
            ("/x", ["x.htm", "x/a.css"], .file("x.htm")),
            ("/dir/none", ["404.html", "dir/404.htm"], .notFound("dir/404.htm")),
            ("/none", ["404.html", "404.htm"], .notFound("404.html")),
        ] as [(String, [String], Answer)])
    func answers(path: String, site: [String], answer: Answer) throws {
        #expect(Answer(try index(site).resolve(path)) == answer)
    }

    @Test(
        "tricks with paths find nothing",
        arguments: [
            "", "index.html", "//", "//index.html", "/./", "/./index.html", "/../index.html", "/dir/../index.html",
            "/dir/..", "/dir//", "/dir//index.html", "/index.html/", "/index.html\0", "/\0", "/index.html%00",
            "/%2e%2e/index.html", "/..%2findex.html", "\\index.html", "/\\index.html", "/dir\\index.html",
            "/index.html?", "/index.html#", "/index.html ", " /index.html", "/INDEX.HTML", "/index.html.",
            "/../../../../etc/passwd", "/etc/passwd", "/.git/config", "/dir/.", "/dir/./", "http://host/index.html",
        ])
    func tricks(path: String) throws {
        let index = try index(["index.html", "dir/index.html", "dir/a.css"])
        #expect(Answer(index.resolve(path)) == .notFound(nil))
    }

    @Test("a path of slashes only, as long as a request can be, ends soon with the nearest page")
    func manySlashes() throws {
        let index = try index(["404.html", "dir/404.html"])
        #expect(Answer(index.resolve(String(repeating: "/", count: 100_000))) == .notFound("404.html"))
    }

    @Test("a hidden page's clean name does not take the place of its directory")
    func namelessPage() throws {
        let index = try index(["dir/.html", ".html"])
        #expect(Answer(index.resolve("/dir/")) == .notFound(nil))
        #expect(Answer(index.resolve("/")) == .notFound(nil))
        #expect(Answer(index.resolve("/dir/.html")) == .file("dir/.html"))
    }

    @Test(
        "a redirect's target is ready for the header, and leads to this site",
        arguments: [
            ("/a b", "a b/index.html", "/a%20b/"), ("/ü", "ü/index.html", "/%C3%BC/"),
            ("/\\evil.example", "\\evil.example/index.html", "/%5Cevil.example/"),
            ("/a\r\nSet-Cookie: x", "a\r\nSet-Cookie: x/index.html", "/a%0D%0ASet-Cookie%3A%20x/"),
            ("/50%", "50%/index.html", "/50%25/"), ("/q?/", "q?.html", "/q%3F"),
        ])
    func redirects(path: String, file: String, target: String) throws {
        #expect(Answer(try index([file]).resolve(path)) == .redirect(target))
    }

    // Programs on a Mac store the second spelling, and editors write the first into links.
    @Test("a name is found by either spelling in Unicode", arguments: [("\u{DC}", "U\u{308}"), ("U\u{308}", "\u{DC}")])
    func spellings(asked: String, stored: String) throws {
        let index = try index([
            "\(stored)bung.html", "\(stored)lt.htm", "\(stored)/index.html", "\(stored)/a/\(stored).css",
            "\(stored)/404.htm", "old/\(stored)/index.htm", "404.html", "u.css",
        ])
        for (path, answer) in [
            ("/\(asked)bung.html", .file("\(stored)bung.html")), ("/\(asked)bung", .file("\(stored)bung.html")),
            ("/\(asked)lt", .file("\(stored)lt.htm")), ("/\(asked)/", .file("\(stored)/index.html")),
            ("/\(asked)/a/\(asked).css", .file("\(stored)/a/\(stored).css")),
            ("/\(asked)/a/\(stored).css", .file("\(stored)/a/\(stored).css")),
            ("/old/\(asked)/", .file("old/\(stored)/index.htm")),
            ("/\(asked)", .redirect(SiteIndex.percentEncoded("/\(asked)/"))),
            ("/\(asked)bung/", .redirect(SiteIndex.percentEncoded("/\(asked)bung"))),
            ("/\(asked)/a/none", .notFound("\(stored)/404.htm")), ("/\(asked)x/none", .notFound("404.html")),
            ("/\(asked).css", .notFound("404.html")), ("/old/\(asked).css", .notFound("404.html")),
        ] as [(String, Answer)] {
            #expect(Answer(index.resolve(path)) == answer)
        }
    }

    @Test("where two names differ in their bytes only, each is found by its own")
    func bytes() throws {
        let (composed, decomposed) = ("caf\u{E9}", "cafe\u{301}")
        let names = [composed + ".txt", decomposed + ".txt", decomposed, composed + ".html"]
        let index = try index(names)
        // The last has the page at `/café`, although a file is named so in the other spelling.
        for (path, name) in zip(names + [composed], names + [composed + ".html"]) {
            guard case .file(let file) = index.resolve("/" + path) else {
                Issue.record("nothing at \(path)")
                continue
            }
            #expect(file.path.utf8.elementsEqual(name.utf8))
        }
    }

    @Test("a file's tag is strong and made of its content alone")
    func etag() throws {
        let id = ObjectID(hashing: Array("foo".utf8))
        let file = SiteFile(Manifest.Entry(path: "a/b.HTML", object: id, size: 3), at: 0)
        #expect(file.etag == "\"2c26b46b68ffc68ff99b453c1d304134\"")
        #expect(file.etag == SiteFile(Manifest.Entry(path: "other.txt", object: id, size: 3), at: 1).etag)
        #expect(file.mediaType == "text/html; charset=utf-8")
    }
}
