import Releases
import Testing

@testable import WebServer

@Suite("Drafts in a browser")
struct DraftTests {
    private static let key = String(repeating: "ab", count: 16)

    private func release(_ files: [String: String], in store: ObjectStore) throws -> Manifest {
        let entries = try files.map { path, text in
            Manifest.Entry(path: path, object: try store.put(Array(text.utf8)), size: UInt64(text.utf8.count))
        }
        let manifest = try Manifest(entries: entries)
        try store.save(manifest)
        return manifest
    }

    private func withDraft(_ body: (TestServer, Manifest) async throws -> Void) async throws {
        try await TestServer.with(files: ["index.html": Array("live".utf8), "old.html": []]) { server in
            let draft = try release(
                ["index.html": "draft", "sub/index.html": "sub", "404.html": "none"], in: server.store)
            let site = try server.site.prepareDraft(draft, from: server.store)
            server.site.setDrafts([ServedSite.Draft(key: Self.key, site: site)])
            try await body(server, draft)
        }
    }

    @Test("who opens the address sees the draft until it is closed, and nobody else does")
    func opening() async throws {
        try await withDraft { server, draft in
            let opened = try await server.get("/.bramble/draft/\(Self.key)")
            #expect(opened.status == 303 && opened["Location"] == "/")
            let cookie = try #require(opened["Set-Cookie"])
            #expect(cookie == "bramble-draft=\(Self.key); Path=/; HttpOnly; SameSite=Lax")
            let seen = try await server.get("/", ["Cookie: a=b; bramble-draft=\(Self.key); c"])
            #expect(seen.text == "draft" && seen["X-Release"] == draft.id.short && seen["Cache-Control"] == "no-store")
            let others = try await server.get("/", ["Cookie: a=b; bramble-draft=0"])
            #expect(others.text == "live" && others["Cache-Control"] == "no-cache")
            #expect(try await server.get("/").text == "live")
            let closed = try await server.get("/.bramble/draft")
            #expect(closed.status == 303 && closed["Set-Cookie"]?.contains("bramble-draft=; Max-Age=0") == true)
        }
    }

    @Test("a draft's pages link to the live site, whatever their size, and nothing else is changed")
    func banner() async throws {
        try await withDraft { server, _ in
            let large = String(repeating: "x", count: 2 << 20)
            let files = ["index.html": "draft", "large.html": large, "404.html": "none", "a.txt": "text"]
            let site = try server.site.prepareDraft(try release(files, in: server.store), from: server.store)
            server.site.setDrafts([ServedSite.Draft(key: Self.key, site: site)])
            let browser = ["Accept: text/html", "Accept-Encoding: gzip", "Cookie: bramble-draft=\(Self.key)"]
            for (path, text) in [("/", "draft"), ("/large.html", large), ("/gone", "none")] {
                let reply = try await server.get(path, browser + ["If-None-Match: *"])
                let isMarked =
                    reply.text.hasPrefix(text + "<a href=\"/.bramble/draft\"") && reply.text.hasSuffix("</a>")
                #expect(isMarked && reply["ETag"] == nil, "\(path)")
            }
            #expect(try await server.get("/a.txt", browser).text == "text")
            #expect(try await server.get("/", browser + ["Range: bytes=1-2"]).text == "ra")
            #expect(try await server.get("/", ["Accept: text/html"]).text == "live")
        }
    }

    @Test("every answer from a draft says that nobody is to keep it, and which release it is")
    func answers() async throws {
        try await withDraft { server, draft in
            let cookie = "Cookie: bramble-draft=\(Self.key)"
            let etag = try #require(try await server.get("/", [cookie])["ETag"])
            let requests: [(String, [String], Int)] = [
                ("/", ["If-None-Match: \(etag)"], 304), ("/", ["If-Match: \"x\""], 412),
                ("/", ["Range: bytes=1-2"], 206),
                ("/", ["Range: bytes=99-"], 416), ("/sub", [], 301), ("/old.html", [], 404), ("/sub/", [], 200),
            ]
            for (path, fields, status) in requests {
                let reply = try await server.get(path, [cookie] + fields)
                #expect(reply.status == status)
                #expect(
                    reply["Cache-Control"] == "no-store" && reply["X-Release"] == draft.id.short, "\(path) \(fields)")
            }
        }
    }

    @Test("a draft that is gone is no site, and one that has not come yet is no other")
    func absence() async throws {
        try await withDraft { server, _ in
            let cookie = "Cookie: bramble-draft=\(Self.key)"
            server.site.setDrafts([ServedSite.Draft(key: Self.key, site: nil)])
            #expect(try await server.get("/", [cookie]).status == 503)
            server.site.setDrafts([])
            #expect(try await server.get("/", [cookie]).text == "live")
            let address = try await server.get("/.bramble/draft/\(Self.key)")
            #expect(address.status == 404 && address["Set-Cookie"] == nil)
            #expect(try await server.get("/.bramble/drafts").status == 404)
        }
    }
}
