import Releases
import Testing

@testable import WebServer

@Suite("An address in the wrong case")
struct CaseRedirectTests {
    private static func files(_ paths: [String], redirects: String, headers: String = "") -> [String: [UInt8]] {
        var files = ["_redirects": Array(redirects.utf8), "_headers": Array(headers.utf8)]
        for path in paths + ["index.html"] { files[path] = [0x61] }
        return files
    }

    @Test("leads to the only match", arguments: ["", "/* /index.html 404"])
    func onlyMatch(rules: String) async throws {
        let paths = ["DataModel/index.html", "about.html", "Ü.JPG", "b/Index.html", "Two", "TWO", "\\Host/index.html"]
        let expected: [(String, String?)] = [
            ("/datamodel/?a=B", "/DataModel/?a=B"), ("//datamodel", "/DataModel/"), ("/ABOUT/", "/about"),
            ("/%C3%BC.jpg", "/%C3%9C.JPG"), ("/b/", "/b/Index.html"), ("/%5Chost/", "/%5CHost/"), ("/two", nil),
            ("/_HEADERS", nil),
        ]
        try await TestServer.with(files: Self.files(paths, redirects: rules)) { server async throws in
            for (path, location) in expected {
                let reply = try await server.get(path)
                #expect(reply.status == (location == nil ? 404 : 301) && reply["Location"] == location, "\(path)")
            }
        }
    }

    @Test("gets the same answer whether or not a private page exists", arguments: [true, false])
    func privatePages(exist: Bool) async throws {
        let hidden = ["Auth/A.html", "Gone.html", "Area.html", "Closed.html", "TWIN.html"]
        let files = Self.files(
            ["Twin.html"] + (exist ? hidden : []), redirects: "/Gone.html /index.html 404!",
            headers: "/Auth/*\n  Basic-Auth: a:b\n/TWIN.html\n  Basic-Auth: a:b")
        let pages = PrivatePages()
        try await TestServer.with(files: files, configure: { $0.privatePages = pages }) { server async throws in
            let release = try #require(server.site.release)
            pages.setAreas(
                [PrivateArea(path: "/area.html", users: [:])], closedPaths: [release.prefix: ["/closed.html"]])
            for path in ["/auth/a", "/gone", "/area", "/closed"] {
                #expect(try await server.get(path).status == 404, "\(path)")
            }
            #expect(try await server.get("/twin")["Location"] == "/Twin")
        }
    }
}
