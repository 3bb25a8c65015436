import LinuxPlatform
import Releases
import Settings
import SiteRules
import Testing

@testable import BrambleDaemon

@Suite("Publishing a site with netlify.toml")
final class NetlifyImportTests {
    private let scratch: TemporaryFolder
    private let store: ObjectStore

    private static let redirect = "[[redirects]]\nfrom = '/old/*'\nto = '/new'\n"
    private static let password = "[[headers]]\nfor = '/*'\n[headers.values]\nBasic-Auth = 'ann:plum'\n"

    init() throws {
        scratch = try TemporaryFolder()
        store = try ObjectStore(directory: scratch.filePath("store"))
    }

    private func translator(over live: ImportedSite?, isAdding: Bool = false) -> NetlifyImport {
        NetlifyImport(store: store, live: live?.manifest.id, isPublished: true, isAdding: isAdding)
    }

    private func publish(
        _ files: [String: String], over live: ImportedSite? = nil, isAdding: Bool = false, translates: Bool = true,
        startPage: String? = nil
    ) throws -> ImportedSite {
        var assembler = SiteAssembler(of: "site", into: store)
        for (path, text) in files.merging(["index.html": "home"], uniquingKeysWith: { own, _ in own }) {
            if let file = try assembler.pinStoredFile(store.put(Array(text.utf8))) { try assembler.add(file, at: path) }
        }
        try assembler.selectStartPage(startPage, passwords: NetlifyProject.passwords(reading:))
        let site = try assembler.finish(translating: translates ? translator(over: live, isAdding: isAdding) : nil)
        try store.save(site.manifest)
        return site
    }

    private func text(_ name: String, _ site: ImportedSite) throws -> String {
        String(decoding: try store.readRulesFile(name, of: site.manifest), as: UTF8.self)
    }

    private func decision(_ site: ImportedSite, _ path: String = "/old/x") throws -> RedirectRules.Decision? {
        RedirectRules(Array(try text("_redirects", site).utf8)).decision(for: RuleRequest(path: path))
    }

    private func headers(_ site: ImportedSite) throws -> HeaderRules {
        HeaderRules(Array(try text("_headers", site).utf8))
    }

    @Test("its rules follow the site's own, no copy of it stays, and a checkout gives the same release")
    func translation() throws {
        let file = Self.redirect + Self.password
        let site = try publish([
            "netlify.toml": file, "netlify.toml.gz": "x", "a/netlify.toml.bak": file,
            "a/Netlify (1).toml": file, "a/Netlify (1).toml.gz": "x", "_redirects": "/old/own /mine",
        ])
        #expect(site.manifest.files.map(\.path) == ["_headers", "_redirects", "index.html"])
        #expect(try decision(site) == .redirect(to: "/new", status: 301))
        #expect(try decision(site, "/old/own") == .redirect(to: "/mine", status: 301))
        #expect(try headers(site).hasPasswords)
        var folder = ["_redirects": try text("_redirects", site), "_headers": try text("_headers", site)]
        #expect(try publish(folder, over: site).manifest == site.manifest)
        folder["netlify.toml"] = file
        #expect(try publish(folder, over: site).manifest == site.manifest)
        #expect(try headers(publish(["_headers": "/*\n X-A: b"], over: site, isAdding: true)).hasPasswords)
    }

    @Test("a site that had the file gets its passwords, and its redirects once they are accepted")
    func offer() throws {
        let files = ["netlify.toml": Self.redirect + Self.password]
        let stored = try publish(files, translates: false)
        #expect(NetlifyOffer.find(in: stored.manifest, of: nil, store: store)?.hasOpenPages == true)
        let offered = try publish(files, over: publish(files, over: stored))
        #expect(try decision(offered) == nil)
        #expect(try headers(offered).hasPasswords)
        #expect("\(offered.warnings)".contains("--netlify-rules"))
        for live in [stored, offered] {
            var assembler = SiteAssembler(of: "site", into: store)
            let accepted = try NetlifyOffer.accept(into: &assembler) { translator(over: live) }
            try store.save(accepted.manifest)
            #expect(try decision(accepted) != nil)
            #expect(try publish(files, over: accepted).manifest == accepted.manifest)
        }
    }

    @Test("another site's redirects apply at once", arguments: ["netlify.toml", "_netlify.toml"])
    func unrelatedSite(name: String) throws {
        let other = ["netlify.toml": Self.redirect.replacing("old", with: "other"), "robots.txt": "x"]
        let stored = try publish(other, translates: false)
        let files = [name: Self.redirect, "index.html": "new", "a.html": "a", "robots.txt": "x"]
        for live in [try publish([:]), stored, try publish(other, over: stored)] {
            #expect(try decision(publish(files, over: live)) != nil)
        }
    }

    @Test(
        "a mistake near a password closes its pages",
        arguments: [
            ("*'", "*"), ("[headers.values]", ""), ("ann:plum", "plum"), ("'ann:plum'", "[]"),
            ("Basic-Auth", "Basic_Auth"), ("'", "“"), ("for", "fro"), ("headers", "header"), ("'/a/*'", "['/a/*']"),
            ("/a/*", "/a*/:b"), ("'/a/*'", "['/c/*', 'a/*']"),
        ])
    func closedPages(old: String, new: String) throws {
        let files = ["netlify.toml": Self.password.replacing("/*", with: "/a/*").replacing(old, with: new)]
        let site = try publish(files)
        #expect(try headers(site).credentials(for: "/a/b", path: nil) != nil)
        #expect(try headers(site).credentials(for: "/", path: nil) == nil)
        #expect("\(site.warnings)".contains("are closed"))
        #expect(try !(text("_headers", site) + "\(site.warnings)").contains("plum"))
        #expect(try publish(files, over: site).manifest == site.manifest)
    }

    @Test(
        "a password without a usable path gets a warning, and the live passwords stay",
        arguments: [
            ("for =", ""), ("for = '/*'", ""), ("'/*'", "'ftp://a/*'"), ("'/*'\n[headers.values]\n", "['/*'],"),
        ])
    func brokenPassword(old: String, new: String) throws {
        let files = ["netlify.toml": Self.password.replacing(old, with: new)]
        let site = try publish(files)
        #expect(site.manifest.files.map(\.path) == ["index.html"])
        #expect(site.warnings.first?.description.contains("open to everybody") == true)
        #expect(!"\(site.warnings)".contains("plum"))
        let update = try publish(files, over: publish(["netlify.toml": Self.password]))
        #expect(try headers(update).credentials(for: "/a", path: nil) != nil)
        #expect(try publish(files, over: update).manifest == update.manifest)
        let moved = try publish(files, over: publish(["_headers": "/a\r\n\tBasic-Auth: ann:plum\r\n"]))
        #expect(try headers(moved).credentials(for: "/a", path: nil) != nil)
    }

    @Test("pages that lose their password with the file get a warning")
    func missingFile() throws {
        let live = try publish(["netlify.toml": Self.password.replacing("/*", with: "/a/*"), "a/b": "x"])
        #expect(try publish(["a/b": "x"], over: live).warnings.first?.description.contains("missing now") == true)
        #expect(try publish([:], over: live).warnings.isEmpty)
        #expect(try publish(["a/b": "x", "_headers": "/a/*\n Basic-Auth: ann:plum"], over: live).warnings.isEmpty)
    }

    @Test("generated lines don't get a site refused, and a path is no password")
    func noRefusal() throws {
        let comments = String(repeating: "#\n", count: 20_000)
        #expect(try headers(publish(["netlify.toml": Self.password, "_headers": comments])).hasPasswords)
        let rejected = Self.password + "\nContent-Length = 'basicauth'\n"
        #expect(try headers(publish(["netlify.toml": rejected])).credentials(for: "/a", path: nil) != nil)
        let full = try publish(["netlify.toml": Self.password, "_headers": "/*\n X-A: b\n" + comments])
        #expect(full.warnings.first?.description.contains("open to everybody") == true)
        #expect(try headers(publish(["netlify.toml": Self.password.replacing("/*", with: "http://a/*")])).hasPasswords)
        #expect(try publish(["netlify.toml": "[[headers]]\nfor = '/docs/basic-auth"]).warnings.count == 1)
    }

    @Test(
        "a start page is refused if it would lose its password",
        arguments: [
            ("netlify.toml", "a/index.html"), ("_netlify.toml", "a/index.html"), ("netlify.toml", "dist/a/index.html"),
            ("p/netlify.toml", "p/a/index.html"), ("netlify.toml", "dist/a.html"),
        ])
    func privateStartPage(file: String, page: String) {
        #expect(throws: ImportError.passwordLost(path: page, newPath: "index.html")) {
            try self.publish([file: Self.password.replacing("/*", with: "/a*"), page: "x"], startPage: page)
        }
    }

    @Test("a chosen folder keeps the project's passwords", arguments: ["dist/b.txt", "dist/netlify.toml"])
    func chosenFolder(other: String) throws {
        let rules = Self.password.replacing("/*", with: "/a/*")
        let files = ["netlify.toml": rules, "dist/index.html": "x", "dist/a/b": "x", other: Self.redirect]
        #expect(try headers(publish(files, startPage: "dist/index.html")).credentials(for: "/a/b", path: nil) != nil)
    }

    @Test("an unreadable file is left out, and the live rules stay", arguments: ["[", "a.", "{a="])
    func unreadable(level: String) throws {
        let files = ["netlify.toml": "a={b" + (level == "a." ? "" : "=") + String(repeating: level, count: 100_000)]
        let live = try publish(["netlify.toml": Self.redirect])
        let site = try publish(files, over: live)
        #expect(site.manifest == live.manifest && site.warnings.count == 1)
        let protected = try publish(["netlify.toml": Self.password])
        #expect(try publish(files, over: protected).manifest == protected.manifest)
    }

    @Test("values stay in their fields, roles close their pages, and warnings name the line")
    func values() throws {
        let site = try publish([
            "netlify.toml": #"""
            [[redirects]]
            from = "a b"
            to = "/b\n/evil /x"
            [[redirects]]
            from = "/admin/*"
            status = 200
            force = true
            conditions = {Role = ["admin"]}
            [[redirects]]
            from = "/us"
            to = "/"
            conditions = {Country = ["US"]}
            [[headers]]
            for = "*.css"
            values = {X-A = "a,\r\n  X-B: b", X-N = 1}
            """#
        ])
        #expect(try decision(site, "/a%20b") == .redirect(to: "/b%0A/evil%20/x", status: 301))
        #expect(try decision(site, "/admin/a") == .rewrite(path: "/404.html", status: 404))
        #expect(try headers(site).changes(for: "/a.css", host: nil).fields.map(\.value) == ["a, X-B: b", "1"])
        #expect(site.warnings.map { $0.description.prefix(20) } == ["netlify.toml, line 9", "netlify.toml, line 4"])
    }

    @Test("the scripts mark the rule files that the import knows")
    func scriptNames() throws {
        let root = #filePath.split(separator: "/").dropLast(4).joined(separator: "/")
        let script = try WholeFile.read("/\(root)/overlays/rootfs/usr/lib/bramble/project-files.sh", limit: 1 << 16)
        let words = String(decoding: script, as: UTF8.self).split(whereSeparator: \.isWhitespace).joined(separator: " ")
        #expect(words.contains("outer_rules=(\(OuterRules.names.joined(separator: " ")))"))
    }

    @Test("other hosts' rules and server code get a warning, and files that only look like them don't")
    func foreignFiles() throws {
        let paths = [
            "vercel.json", "a/Web.config", "config.php.bak", "_worker.js", "functions/a.ts", "functions/a.html",
            "api/search.js.map", "a.php.html", "docs/nginx.conf",
        ]
        let site = try publish(Dictionary(uniqueKeysWithValues: paths.map { ($0, "x") }))
        #expect(
            site.warnings == [
                .foreignRules(files: "a/Web.config, vercel.json"),
                .serverCode(files: "config.php.bak, _worker.js, functions/a.ts"),
            ])
        let next = try publish(["_worker.js": "x", "config.php.bak": "changed", "a.php.gz": "x"])
        #expect(ForeignFiles.serverCode(in: next.manifest, over: site.manifest) == ["config.php.bak", "a.php.gz"])
        let built = try publish(["vercel.json": "{}", "dist/index.html": "x"], startPage: "dist/index.html")
        #expect(built.warnings == [.foreignRules(files: "vercel.json")])
    }
}
