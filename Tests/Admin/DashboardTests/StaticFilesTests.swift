import Testing

@testable import Dashboard
@testable import TestSupport

@Suite("The embedded pages")
struct StaticFilesTests {
    private static let folder =
        "/" + #filePath.split(separator: "/").dropLast(4).joined(separator: "/") + "/Sources/Admin/CDashboardPages/web/"

    private let api = TestAPI()

    private func files(in subfolder: String = "") -> [String] {
        TestFiles.list(Self.folder + subfolder).flatMap { name in
            name.contains(".") ? [subfolder + name] : files(in: subfolder + name + "/")
        }
    }

    @Test("pages.c lists every file of the folder once, and all but imported modules are served")
    func complete() async throws {
        #expect(StaticFiles.paths.sorted() == files().sorted())
        for path in files() {
            let source = StaticFiles.content(of: path) ?? []
            let isSame = try String(decoding: source, as: UTF8.self) == TestFiles.read(Self.folder + path)
            #expect(isSame, "\(path)")
            let isServed = !path.hasSuffix(".js") || StaticFiles.entryPoints.contains(path)
            #expect(try await api.send("GET", "/" + path).status == (isServed ? 200 : 404), "\(path)")
        }
    }

    @Test("every module with code is in a bundle")
    func bundles() throws {
        let scripts = try StaticFiles.entryPoints.flatMap { try StaticFiles.bundle($0) ?? [] }
        let lines = Set(String(decoding: scripts, as: UTF8.self).split(separator: "\n"))
        #expect(files().filter { $0.hasSuffix(".js") && !lines.contains("\"\($0)\":async()=>{") } == ["types.js"])
    }

    @Test(
        "indentation and comments that start a line are left out, and nothing else",
        arguments: [
            ("js", "// A module.\n  run(); // why\n", "\nrun(); // why\n"),
            ("js", "/**\n * `a\n // b\n */\nlet a =\n  b\n  * c;", "\n\n\n\nlet a =\nb\n* c;"),
            ("js", "  /** @type {A} */ (a).b(/* c */);", "(a).b(/* c */);"),
            ("js", "/*/ a */ b\n/**/c", "b\nc"),
            ("js", "  `  // a /* b`\n  \"/*\"\n  c", "`  // a /* b`\n\"/*\"\nc"),
            ("css", "/* A. */\na {\n  b: url(\n  //c/d);\n}", "\na {\nb: url(\n//c/d);\n}"),
            ("html", "  /* a */\n// b", "  /* a */\n// b"),
        ])
    func minifying(fileExtension: String, source: String, served: String) {
        let result = Minifier.minify(Array(source.utf8), fileExtension: fileExtension[...])
        #expect(String(decoding: result, as: UTF8.self) == served)
    }

    @Test("all files together stay under 150 KB with gzip, which is all that browsers accept without TLS")
    func size() async throws {
        var total = 0
        for path in StaticFiles.paths {
            let reply = try await api.send("GET", "/" + path, headers: ["Accept-Encoding": "gzip"])
            if reply.status == 200 { total += reply.body.count }
        }
        #expect(total < 150_000)
    }

    @Test(
        "the coding is one that the client accepts",
        arguments: [("gzip, deflate, br", "gzip"), ("gzip;q=0, br", nil), ("zstd", nil)] as [(String, String?)])
    func coding(accepted: String, coding: String?) async throws {
        #expect(
            try await api.send("GET", "/", headers: ["Accept-Encoding": accepted]).headers["Content-Encoding"] == coding
        )
    }

    @Test("a client that has a file doesn't get it again")
    func revalidation() async throws {
        let tag = try #require(try await api.send("GET", "/").headers["ETag"])
        #expect(try await api.send("GET", "/", headers: ["If-None-Match": "\"x\", " + tag]).status == 304)
        #expect(try await api.send("GET", "/main.js", headers: ["If-None-Match": tag]).status == 200)
        #expect(try await api.send("GET", "/../pages.c").status == 404)
    }
}
