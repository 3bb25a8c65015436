import Testing

@testable import Dashboard
@testable import TestSupport

@Suite("The embedded pages")
struct StaticFilesTests {
    private static let folder =
        "/" + #filePath.split(separator: "/").dropLast(3).joined(separator: "/") + "/Sources/CDashboardPages/web/"

    private let api = TestAPI()

    private func files(in subfolder: String = "") -> [String] {
        TestFiles.list(Self.folder + subfolder).flatMap { name in
            name.contains(".") ? [subfolder + name] : files(in: subfolder + name + "/")
        }
    }

    @Test("pages.c lists every file of the folder once, and each is served as it is")
    func complete() async throws {
        #expect(StaticFiles.paths.sorted() == files().sorted())
        for path in files() {
            let isSame = try await api.send("GET", "/" + path).text == TestFiles.read(Self.folder + path)
            #expect(isSame, "\(path)")
        }
    }

    @Test("all files together stay under 150 KB with gzip, which is all that browsers accept without TLS")
    func size() async throws {
        var total = 0
        for path in StaticFiles.paths {
            total += try await api.send("GET", "/" + path, headers: ["Accept-Encoding": "gzip"]).body.count
        }
        #expect(total < 150_000)
    }

    @Test(
        "the coding is one that the client accepts",
        arguments: [("gzip, deflate, br", "br"), ("gzip, br;q=0", "gzip"), ("zstd", nil)] as [(String, String?)])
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
