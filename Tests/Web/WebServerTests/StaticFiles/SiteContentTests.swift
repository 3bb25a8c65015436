import Glibc
import NIOCore
import Releases
import Testing

@testable import WebServer

/// What is kept of a site in memory, and for how long.
@Suite("A release in memory")
struct SiteContentTests {
    /// Runs `body` with a store that has these files, and their manifest.
    private func withStore(_ files: [String: [UInt8]], _ body: (ObjectStore, Manifest) throws -> Void) throws {
        var template = Array("/tmp/bramble-web-XXXXXX".utf8CString)
        guard mkdtemp(&template) != nil else { throw Unexpected() }
        let directory = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
        defer { removeTree(directory) }
        let store = try ObjectStore(directory: directory)
        let entries = try files.map { path, content in
            Manifest.Entry(path: path, object: try store.put(content), size: UInt64(content.count))
        }
        try body(store, try Manifest(entries: entries))
    }

    @Test("the smallest files are in memory, as many as the budget has room for, and the same content once")
    func smallFiles() throws {
        var files: [String: [UInt8]] = ["empty": [], "large": pattern(300_000), "last": pattern(100_000)]
        for size in 1...40 { files["\(size)"] = pattern(size * 1000) }
        for copy in 0..<50 { files["copy \(copy)"] = pattern(70_000) }
        try withStore(files) { store, manifest throws in
            // 820,000 bytes are in 1...40; 70,000 in the copies; so 10,000 are left, which fit no other file.
            let budget = ServedSite.MemoryBudget(preloadedBytes: 900_000, maxFileSize: 200_000)
            let small = try SmallFileCache(of: manifest, from: store, budget: budget)
            for (position, entry) in manifest.entries.enumerated() {
                let content = small.content(of: SiteFile(entry, at: position))
                let expected = ["large", "last"].contains(entry.path) ? nil : files[entry.path]
                #expect(content.map { Array($0.readableBytesView) } == expected, "\(entry.path)")
            }
            let none = try SmallFileCache(of: manifest, from: store, budget: .init(preloadedBytes: 0, maxFileSize: 0))
            for (position, entry) in manifest.entries.enumerated() where entry.size > 0 {
                #expect(none.content(of: SiteFile(entry, at: position)) == nil)
            }
        }
    }

    @Test("a release takes unchanged files from the previous one's memory")
    func reuse() throws {
        let files = ["same": pattern(10), "changed": pattern(20), "gone": pattern(30)]
        try withStore(files) { store, old throws in
            let budget = ServedSite.MemoryBudget(preloadedBytes: 1000, maxFileSize: 1000)
            let earlier = try SmallFileCache(of: old, from: store, budget: budget)
            let written = ["added": pattern(5), "changed": Array(pattern(20).reversed())]
            let same = try #require(old.files["same"])
            let new = try Manifest(
                entries: written.map { .init(path: $0, object: try store.put($1), size: UInt64($1.count)) } + [same])
            try store.discard(same.object)
            let cache = try SmallFileCache(of: new, from: store, budget: budget, reusing: (earlier, old))
            for (position, entry) in new.files.enumerated() {
                let content = cache.content(of: SiteFile(entry, at: position))
                #expect(content.map { Array($0.readableBytesView) } == written[entry.path] ?? files[entry.path])
            }
        }
    }

    @Test("files that are asked for again stay at hand; others are forgotten, so that they take a bounded room")
    func recentFiles() throws {
        let files = PreparedFileCache()
        weak var first: PreparedFile?
        do {
            let prepared = Self.emptyFile
            first = prepared
            files.insert(prepared, at: "/first")
        }
        let favourite = Self.emptyFile
        files.insert(favourite, at: "/favourite")
        for number in 0..<(3 * PreparedFileCache.generationSize) {
            files.insert(Self.emptyFile, at: "/\(number)")
            #expect(files["/favourite"] === favourite)
        }
        #expect(files["/first"] == nil && first == nil)
        #expect(files["/\(3 * PreparedFileCache.generationSize - 1)"] != nil)
        #expect(files["/caf\u{E9}"] == nil)
    }

    private static var emptyFile: PreparedFile {
        let file = SiteFile(Manifest.Entry(path: "x", object: ObjectID(hashing: []), size: 0), at: 0)
        let fields = FileHeaders(contentType: "text/plain", cacheControl: "no-cache", release: "1")
        let version = FileVariant(FileVariant.Source(file, content: nil), etag: file.etag, headers: fields)
        return PreparedFile(version, headers: fields)
    }

    private struct Reference {
        weak var content: SiteContent?

        init(_ site: ServedSite) { if case .active(let content) = site.effectiveState { self.content = content } }
    }

    @Test("a former release is freed by who replaces it, not by an event loop that still answers from it")
    func formerRelease() async throws {
        try await TestServer.with { server async throws in
            let site = server.site
            let (uses, use) = AsyncStream<Void>.makeStream()
            async let isUsed = Client.blocking {
                let state = site.effectiveState
                use.yield()
                return withExtendedLifetime(state) { usleep(200_000) == 0 }
            }
            for await _ in uses { break }
            let former = Reference(site)
            #expect(former.content != nil)
            try TestServer.activate(["index.html": Array("new".utf8)], server.store, site)
            #expect(former.content == nil)
            #expect(try await isUsed)
        }
    }

    @Test("a release that is activated again goes on as it was")
    func activatedAgain() async throws {
        try await TestServer.with { server async throws in
            guard case .active(let first) = server.site.effectiveState else { throw Unexpected() }
            try TestServer.activate(["index.html": Array("home".utf8)], server.store, server.site)
            guard case .active(let second) = server.site.effectiveState else { throw Unexpected() }
            #expect(first === second)
            try TestServer.activate(["index.html": Array("new".utf8)], server.store, server.site)
            #expect(try await server.get("/").text == "new")
        }
    }
}
