import Releases
import Testing

@testable import WebServer

@Suite("The public part of a site")
struct SiteExportTests {
    private func withExport(
        _ files: [String: String], protecting paths: [String] = [], apps: [String] = [],
        _ body: (SiteExport, TestServer) throws -> Void
    ) async throws {
        try await TestServer.with(files: files.mapValues { Array($0.utf8) }) { server in
            try body(try #require(SiteExport(of: server.site, host: nil) { _ in (paths, apps) }), server)
        }
    }

    @Test("a password protects a page under each of its names")
    func passwords() async throws {
        let headers = "/club/\n  Basic-Auth: a:b\n/notes\n  Basic-Auth: a:b\n"
        try await withExport(["_headers": headers], protecting: ["/Team", "/caf\u{E9}"]) { export, _ in
            let protected = [
                "team.html", "team.html.gz", "TEAM/a.png", "cafe\u{301}/a", "club/index.html", "notes.htm",
                "notes.html.br",
            ]
            #expect(protected.filter { export.visibility(of: $0) != .protected } == [])
            #expect(["teams.html", "a/team.html", "notes.txt"].allSatisfy { export.visibility(of: $0) == .open })
            #expect(["_headers", "_headers.gz", "_redirects"].allSatisfy { export.visibility(of: $0) == .ruleFile })
        }
    }

    @Test("a file is left out if forced rules or an app answer at all of its URLs")
    func shadowed() async throws {
        let rules = """
            /gone.html /index.html 410!
            /moved/* /new 301!
            /about.html /about 301!
            /spa/* /spa/index.html 200!
            /soft.html /new 301
            """
        let hidden = ["gone.html", "gone.html.gz", "moved/a.png", "spa/data.json", "app/a.js"]
        let open = ["index.html", "about.html", "spa/index.html", "soft.html", "apple.js"]
        let files = Dictionary(uniqueKeysWithValues: (hidden + open).map { ($0, "x") } + [("_redirects", rules)])
        try await withExport(files, apps: ["/app"]) { export, _ in
            #expect((hidden + open).filter { export.visibility(of: $0) == .shadowed } == hidden)
        }
    }

    @Test("a site that the node doesn't serve has no export")
    func suspended() async throws {
        try await withExport(["index.html": "x"]) { _, server in
            server.site.setSuspensionReason("It lacks the latest settings.")
            #expect(SiteExport(of: server.site, host: nil) { _ in ([], []) } == nil)
        }
    }
}
