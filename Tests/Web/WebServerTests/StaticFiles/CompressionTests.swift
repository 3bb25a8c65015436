import Glibc
import NIOCore
import Releases
import Testing

@testable import WebServer

/// Which version of a file a client gets.
@Suite("Compressed responses")
struct CompressionTests {
    private static let page = Array(String(repeating: "All work and no play makes Jack a dull boy.\n", count: 400).utf8)

    /// Runs `body` with a server whose site was published as people do it.
    private static func with(
        memory: ServedSite.MemoryBudget = .init(), _ body: (TestServer) async throws -> Void
    ) async throws {
        try await TestServer.with(files: nil, memory: memory) { server async throws in
            let folder = server.store.path + "/folder"
            mkdir(folder, 0o755)
            for (name, content) in ["index.html": page, "404.html": page, "small.txt": Array("small".utf8)] {
                let file = open(folder + "/" + name, O_WRONLY | O_CREAT, 0o644)
                defer { close(file) }
                #expect(write(file, content, content.count) == content.count)
            }
            try server.site.activate(try server.store.importAndActivate(folder).manifest, from: server.store)
            try await body(server)
        }
    }

    @Test(
        "the client's weights decide, and between equals the smallest version",
        arguments: [
            ("gzip, deflate, br, zstd", "br"), ("gzip, deflate", "gzip"), ("br;q=0.5, gzip", "gzip"),
            ("zstd, gzip;q=0.9", "zstd"),
            ("*", "br"), ("*;q=0.1, zstd", "zstd"), ("br;q=0, *", "zstd"), ("deflate", nil), ("", nil),
            ("identity", nil),
            ("gzip;q=0.5, identity;q=0.9", nil), ("identity;q=0.5, gzip;q=0.9", "gzip"), ("GZIP ; q=0.2", "gzip"),
            ("gzip;q=0", nil),
            ("gzip;q=1.000", "gzip"), ("gzip;q=abc", nil), ("x-gzip", "gzip"),
        ] as [(String, String?)])
    func choice(accepted: String, coding: String?) async throws {
        try await Self.with { server async throws in
            let reply = try await server.get("/", ["Accept-Encoding: \(accepted)"])
            #expect(reply.status == 200 && reply["Content-Encoding"] == coding)
            #expect(reply["Vary"] == "Accept-Encoding")
            #expect((reply.body == Self.page) == (coding == nil))
        }
    }

    @Test("each version has a tag of its own, from memory and from the disk", arguments: [8 << 20, 0])
    func tags(memory: Int) async throws {
        try await Self.with(memory: .init(preloadedBytes: memory, maxFileSize: memory, onDemandBytes: memory)) {
            server async throws in
            var tags: Set<String> = []
            for accepted in ["br", "zstd", "gzip", "identity"] {
                let field = "Accept-Encoding: \(accepted)"
                let reply = try await server.get("/", [field])
                let tag = try #require(reply["ETag"])
                #expect(tags.insert(tag).inserted)
                let again = try await server.get("/", [field, "If-None-Match: \(tag)"])
                #expect(again.status == 304 && again["Vary"] == "Accept-Encoding")
                #expect(try await server.get("/", method: "HEAD", [field])["Content-Length"] == reply["Content-Length"])
                // Who has begun with one version goes on with it.
                let rest = try await server.get("/", [field, "Range: bytes=10-", "If-Range: \(tag)"])
                #expect(rest.status == 206 && rest.body == Array(reply.body.dropFirst(10)))
            }
        }
    }

    @Test("compression on demand reads all Accept-Encoding lines")
    func repeatedHeader() async throws {
        try await TestServer.with(files: ["index.html": Self.page]) {
            $0.compressesOnDemand = true
        } _: { server async throws in
            let accepted = try await server.get("/", ["Accept-Encoding: br", "Accept-Encoding: gzip"])
            #expect(accepted["Content-Encoding"] == "gzip")
            let refused = try await server.get("/", ["Accept-Encoding: *", "Accept-Encoding: gzip;q=0"])
            #expect(refused["Content-Encoding"] == nil && refused.body == Self.page)
        }
    }

    @Test("an .svgz file is an SVG image, with Content-Encoding if it really is compressed")
    func svgz() async throws {
        let gzipped: [UInt8] = [0x1F, 0x8B, 8, 0, 0, 0, 0, 0, 0, 3, 3, 0, 0, 0, 0, 0, 0, 0, 0, 0]
        try await TestServer.with(files: ["logo.svgz": gzipped, "plain.svgz": Array("<svg/>".utf8)]) {
            server async throws in
            let logo = try await server.get("/logo.svgz", ["Accept-Encoding: gzip, br"])
            #expect(logo["Content-Type"] == "image/svg+xml" && logo["Content-Encoding"] == "gzip")
            #expect(logo.body == gzipped)
            let plain = try await server.get("/plain.svgz")
            #expect(plain["Content-Type"] == "image/svg+xml" && plain["Content-Encoding"] == nil)
        }
    }

    @Test("a part is one of the file as it is")
    func ranges() async throws {
        try await Self.with { server async throws in
            let reply = try await server.get("/", ["Accept-Encoding: gzip, br", "Range: bytes=4-7"])
            #expect(reply.status == 206 && reply.text == "work" && reply["Content-Encoding"] == nil)
            #expect(reply["Content-Range"] == "bytes 4-7/\(Self.page.count)")
            let whole = try await server.get("/", ["Accept-Encoding: gzip", "Range: bytes=4-7", "If-Range: \"old\""])
            #expect(whole.status == 200 && whole.body == Self.page)
        }
    }

    @Test("the page for 404 is compressed, too, and what has one version doesn't vary")
    func others() async throws {
        try await Self.with { server async throws in
            let missing = try await server.get("/none", ["Accept-Encoding: gzip"])
            #expect(missing.status == 404 && missing["Content-Encoding"] == "gzip")
            let small = try await server.get("/small.txt", ["Accept-Encoding: gzip"])
            #expect(small["Vary"] == nil && small.text == "small")
            #expect(try await server.get("/.bramble/versions/index.html").status == 404)
        }
    }
}
