import ControlAPI
import Releases
import Synchronization
import Testing
import Wire

@testable import Dashboard

@Suite("The routes for sites and apps")
struct SiteRoutesTests {
    /// Records what reaches the daemon.
    private final class Daemon: ReleaseStore {
        let uploads = Mutex<[PublishOptions]>([])
        let requests = Mutex<[any ControlOperation]>([])

        var api: TestAPI {
            var backend = Backend.test { request in
                self.requests.withLock { $0.append(request) }
                return .success("done")
            }
            backend.releases = self
            return TestAPI(backend: backend)
        }

        var isUntouched: Bool { uploads.withLock { $0.isEmpty } && requests.withLock { $0.isEmpty } }

        func receive(_ upload: Upload, body: Upload.BodyReader) async throws -> Upload.Result {
            uploads.withLock { $0.append(upload.options) }
            try await body(10) { _ in }
            return .published(PublishReport(outcome: PublishOutcome.rejected("")))
        }

        func changes(_ request: ComparisonRequest, page: ReleaseChanges.Page) async throws -> ReleaseChanges {
            ReleaseChanges(from: nil, to: try Manifest(entries: []), page: page)
        }

        func find(_ release: String, of site: HostName?) async throws -> ReleaseID { try Manifest(entries: []).id }

        func zip(_ release: ReleaseID, to write: ([UInt8]) async throws -> Void) async throws { try await write([1]) }
    }

    @Test("an upload goes to the site of its query, and has a limit")
    func upload() async throws {
        let daemon = Daemon()
        let path = "/api/site/list?site=blog.test&draft=true"
        #expect(try await daemon.api.send("POST", path, token: "site:blog.test", body: "list").status == 403)
        #expect(try await daemon.api.send("POST", path, token: "admin", body: "list").status == 200)
        let expected = PublishOptions(isDraft: true, origin: "upload in the dashboard", site: HostName("blog.test"))
        #expect(daemon.uploads.withLock { $0 } == [expected])
        #expect(try await daemon.api.send("POST", path, body: "more than the limit").status == 413)
    }

    @Test(
        "a token can do only what its scope says",
        arguments: [
            ("site:blog.test", "POST", "/api/site/archive"),
            ("site:blog.test", "POST", "/api/site/list?site=shop.test"),
            ("site", "POST", "/api/site/files?site=blog.test"), ("site", "POST", "/api/apps/guestbook/program"),
            ("site", "GET", "/api/site/releases/1/zip"), ("site", "GET", "/api/site/releases/1/changes"),
            ("site", "POST", "/api/site/releases/1/open"),
            ("site", "DELETE", "/api/site/releases/1"), ("site", "GET", "/api/visits"),
            ("site:blog.test", "DELETE", "/api/sites/blog.test"), ("app:guestbook", "POST", "/api/apps/shop/program"),
            ("app:guestbook", "POST", "/api/site/archive?app=guestbook"),
            ("app:guestbook", "POST", "/api/apps/shop/releases/1/publish?app=guestbook"),
            ("app:guestbook", "POST", "/api/apps/guestbook/drain"),
            ("app:guestbook", "DELETE", "/api/apps/guestbook/program"),
            ("read", "GET", "/api/site/releases/1/preview"), ("read", "POST", "/api/site/releases/1/publish"),
            ("sites", "POST", "/api/site/archive"),
        ])
    func scopes(token: String, method: String, path: String) async throws {
        let daemon = Daemon()
        #expect(try await daemon.api.send(method, path, token: token).status == 403)
        #expect(daemon.isUntouched)
    }

    @Test(
        "a program is no site, and a tunnel is no app",
        arguments: [
            ("POST", "/api/site/archive?site=guestbook.bramble-app"), ("DELETE", "/api/sites/guestbook.bramble-app"),
            ("GET", "/api/site/releases/1/zip?site=GUESTBOOK.bramble-app"),
            ("POST", "/api/apps/cloudflare.tunnel/releases/1/publish"),
            ("DELETE", "/api/apps/cloudflare.tunnel/program"),
        ])
    func pseudoHosts(method: String, path: String) async throws {
        let daemon = Daemon()
        #expect(try await daemon.api.send(method, path).status == 400)
        #expect(daemon.isUntouched)
    }

    @Test("changes are counted in full, and listed by page")
    func paging() throws {
        func manifest(_ files: [String: UInt8]) throws -> Manifest {
            try Manifest(entries: files.map { Manifest.Entry(path: $0, object: ObjectID(hashing: [$1]), size: 1) })
        }
        let before = try manifest(["a.css": 1, "b.html": 1, "c.html": 1, "same.html": 1])
        let new = try manifest(["a.css": 2, "b.html": 2, "d.HTML": 1, "e.html": 1, "same.html": 1])
        let changes = ReleaseChanges(from: before, to: new, page: .init(offset: 1, limit: 2, text: ".Html"))
        #expect([changes.added, changes.changed, changes.removed, changes.matches] == [2, 2, 1, 4])
        #expect(changes.files == [.init(path: "c.html", change: .removed), .init(path: "d.HTML", change: .added)])
    }
}
