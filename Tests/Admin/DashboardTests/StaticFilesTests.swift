import Testing

@testable import Dashboard
@testable import TestSupport

@Suite("The embedded pages")
struct StaticFilesTests {
    private static let sources = "/" + #filePath.split(separator: "/").dropLast(4).joined(separator: "/") + "/Sources/"
    private static let folder = sources + "Admin/CDashboardPages/web/"

    private let api = TestAPI()

    private func files(in subfolder: String = "") -> [String] {
        TestFiles.list(Self.folder + subfolder).flatMap { name in
            name.contains(".") ? [subfolder + name] : files(in: subfolder + name + "/")
        }
    }

    /// The frame with the files of each feature's folder `web`.
    private func withAllFeatures() throws -> StaticFiles {
        var features: [String: [String: [UInt8]]] = [:]
        for feature in TestFiles.list(Self.sources + "Features") {
            let folder = Self.sources + "Features/\(feature)/web/"
            for name in TestFiles.list(folder) {
                features[feature.lowercased(), default: [:]][name] = Array(try TestFiles.read(folder + name).utf8)
            }
        }
        return StaticFiles(features: features)
    }

    /// The body of a file's response; nil if it isn't served.
    private func body(of path: String, in pages: StaticFiles, acceptEncoding: String? = nil) -> [UInt8]? {
        let reply = pages.reply(for: path, acceptEncoding: acceptEncoding, ifNoneMatch: nil)
        guard case .bytes(let bytes)? = reply?.body else { return nil }
        return bytes
    }

    @Test("pages.c lists every file of the folder once, and all but imported modules are served")
    func complete() async throws {
        #expect(StaticFiles.framePaths.sorted() == files().sorted())
        for path in files() {
            let source = StaticFiles().content(of: path) ?? []
            let isSame = try String(decoding: source, as: UTF8.self) == TestFiles.read(Self.folder + path)
            #expect(isSame, "\(path)")
            let isServed = !path.hasSuffix(".js") || StaticFiles.entryPoints.contains(path)
            #expect(try await api.send("GET", "/" + path).status == (isServed ? 200 : 404), "\(path)")
        }
    }

    @Test("every module with code is in a bundle")
    func bundles() throws {
        let pages = try withAllFeatures()
        let scripts = try StaticFiles.entryPoints.flatMap { try pages.bundle($0) ?? [] }
        let lines = Set(String(decoding: scripts, as: UTF8.self).split(separator: "\n"))
        #expect(pages.paths.filter { $0.hasSuffix(".js") && !lines.contains("\"\($0)\":async()=>{") } == ["types.js"])
    }

    @Test("features run before the frame starts, in the order of their names, and add to its style sheet")
    func features() {
        let features = [
            "b": ["index.js": "b();", "b.css": "/* B. */\n.b {}\n", "b.svg": "<svg/>"],
            "a": ["index.js": "a();", "a.css": ".a {}\n"], "without-pages": [:],
        ]
        let pages = StaticFiles(features: features.mapValues { $0.mapValues { Array($0.utf8) } })
        func text(_ path: String) -> String { String(decoding: body(of: path, in: pages) ?? [], as: UTF8.self) }
        let main = text("main.js").split(separator: "\n").drop { $0 != "\"main.js\":async()=>{" }.dropFirst()
        let imports = main.prefix { $0.hasPrefix("await ") }.map(String.init)
        #expect(imports == [#"await $import("features/a/index.js");"#, #"await $import("features/b/index.js");"#])
        #expect(text("shell.css").hasSuffix("\n.a {}\n\n.b {}\n"))
        #expect(text("features/b/b.svg") == "<svg/>")
        #expect(body(of: "features/a/index.js", in: pages) == nil)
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
    func size() throws {
        let pages = try withAllFeatures()
        #expect(body(of: "main.js", in: pages) != nil)
        // Browsers get the features' style sheets inside shell.css.
        let paths = pages.paths.filter { !($0.hasPrefix("features/") && $0.hasSuffix(".css")) }
        let total = paths.compactMap { body(of: $0, in: pages, acceptEncoding: "gzip")?.count }.reduce(0, +)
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
