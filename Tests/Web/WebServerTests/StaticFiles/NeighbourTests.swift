import Glibc
import Releases
import Testing

@testable import WebServer

@Suite("Around a change of the release")
struct NeighbourTests {
    @Test(
        "names with a hash in them are told from others",
        arguments: [
            ("/app.3f9ac1d2.js", true), ("/assets/index-BXk3dJ2a.css", true), ("/a/main.7bd2c0e1f4.chunk.js", true),
            ("/index.html", false), ("/report-20261220.pdf", false), ("/photograph.jpeg", false), ("/", false),
            ("/3f9ac1d2/page.html", false), ("/app.3f9ac1d2", false), ("", false),
        ])
    func names(_ path: String, _ isHashed: Bool) { #expect(HashedFileName.mayContainHash(in: path) == isHashed) }

    @Test("of a large previous release, only the hashed files stay in memory")
    func large() throws {
        var template = Array("/tmp/bramble-web-XXXXXX".utf8CString)
        guard mkdtemp(&template) != nil else { throw Unexpected() }
        let directory = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
        defer { removeTree(directory) }
        let store = try ObjectStore(directory: directory)
        let object = try store.put([1])
        func release(_ paths: [String]) throws -> Manifest {
            try Manifest(entries: paths.map { Manifest.Entry(path: $0, object: object, size: 1) })
        }
        let old = try release(["app.11111aaa.js"] + (0..<SiteContent.minEntriesToReduce).map { "\(100_000 + $0)" })
        let site = ServedSite()
        try site.activate(old, from: store)
        try site.activate(release(["index.html"]), from: store)
        let content = try #require(try site.fileInAdjacentRelease(at: "/app.11111aaa.js")).content
        #expect(content.release == old.id)
        #expect(content.index.files.count == 1)
    }

    @Test("parts with a hash in their names are there before the change and after it; others are of one release only")
    func parts() throws {
        var template = Array("/tmp/bramble-web-XXXXXX".utf8CString)
        guard mkdtemp(&template) != nil else { throw Unexpected() }
        let directory = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
        defer { removeTree(directory) }
        let store = try ObjectStore(directory: directory)
        func release(_ files: [String: String]) throws -> Manifest {
            try Manifest(
                entries: try files.map { path, text in
                    let content = Array(text.utf8)
                    return Manifest.Entry(path: path, object: try store.put(content), size: UInt64(content.count))
                })
        }
        let old = try release(["index.html": "old", "app.11111aaa.js": "1", "gone.html": "gone"])
        let new = try release(["index.html": "new", "app.22222bbb.js": "2"])
        let site = ServedSite()
        try site.activate(old, from: store)
        let next = try site.prepare(new, from: store)
        #expect(try site.fileInAdjacentRelease(at: "/app.22222bbb.js") == nil)
        site.stage(next)
        #expect(try site.fileInAdjacentRelease(at: "/app.22222bbb.js")?.content.release == new.id)
        site.activate(next)
        #expect(site.release == new.id)
        #expect(try site.fileInAdjacentRelease(at: "/app.11111aaa.js")?.content.release == old.id)
        #expect(try site.fileInAdjacentRelease(at: "/gone.html") == nil)
        site.evict([old.id])
        #expect(try site.fileInAdjacentRelease(at: "/app.11111aaa.js") == nil)
    }
}
