import Releases
import Testing

@testable import WebServer

/// Sites as people have them: old pages, names from a Mac.
@Suite("Sites as they are")
struct PeoplesSitesTests {
    private static let latin1 =
        Array("<meta charset=iso-8859-1><p>M".utf8) + [0xFC] + Array("ller".utf8) + pattern(300_000)

    @Test("a page has the encoding that it names in each of its responses, from memory and from the disk")
    func declaredEncoding() async throws {
        let files: [String: [UInt8]] = [
            "old.html": Array(Self.latin1.prefix(33)), "long.html": Self.latin1,
            "404.html": Array(Self.latin1.prefix(34)),
            "new.html": Array("<p>Müller".utf8), "guess.txt": [0x4D, 0xFC], "logo.png": [0xFC, 0xFC],
        ]
        try await TestServer.with(files: files) { server async throws in
            for (target, type) in [
                ("/old", "text/html; charset=windows-1252"), ("/long", "text/html; charset=windows-1252"),
                ("/none", "text/html; charset=windows-1252"), ("/new", "text/html; charset=utf-8"),
                ("/guess.txt", "text/plain"), ("/logo.png", "image/png"),
            ] {
                for fields in [[], ["Range: bytes=1-1"]] {
                    #expect(try await server.get(target, fields)["Content-Type"] == type, "\(target)")
                    #expect(try await server.get(target, method: "HEAD", fields)["Content-Type"] == type, "\(target)")
                }
            }
        }
    }

    @Test("a file of a Mac is found by the link that an editor writes, again and again")
    func spellings() async throws {
        try await TestServer.with(files: ["U\u{308}bung.html": [1], "\u{DC}bung.css": [2]]) { server async throws in
            for _ in 1...2 {
                #expect(try await server.get("/%C3%9Cbung.html").body == [1])
                #expect(try await server.get("/U%CC%88bung.html").body == [1])
                #expect(try await server.get("/U%CC%88bung.css").body == [2])
            }
        }
    }

    @Test("two files whose names look the same stay two, also when both are at hand")
    func twoSpellings() async throws {
        try await TestServer.with { server async throws in
            // No dictionary can hold both names.
            let entries = try [("U\u{308}.html", 1), ("\u{DC}.html", 2)].map { path, byte in
                Manifest.Entry(path: path, object: try server.store.put([byte]), size: 1)
            }
            try server.site.activate(try Manifest(entries: entries), from: server.store)
            for _ in 1...2 {
                #expect(try await server.get("/U%CC%88").body == [1])
                #expect(try await server.get("/%C3%9C").body == [2])
            }
        }
    }

    @Test("a folder that has only an index.htm shows it")
    func shortNames() async throws {
        try await TestServer.with(files: ["old/index.htm": [1], "old/a.htm": [2]]) { server async throws in
            #expect(try await server.get("/old")["Location"] == "/old/")
            #expect(try await server.get("/old/").body == [1])
            #expect(try await server.get("/old/")["Content-Type"]?.hasPrefix("text/html") == true)
            #expect(try await server.get("/old/a").body == [2])
        }
    }
}
