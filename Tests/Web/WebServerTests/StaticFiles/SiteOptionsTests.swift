import Testing

@testable import WebServer

@Suite("What a site does without a file")
struct SiteOptionsTests {
    private static let files = [
        "index.html": "app", "docs/a b.txt": "1", "docs/<b>/x.txt": "2", "docs/.well-known/y": "3", "pw/z.txt": "4",
        "_headers": "/pw/*\n  Basic-Auth: ann:one",
    ].mapValues { Array($0.utf8) }

    @Test("the fallback page answers who opens an address, and nobody who wants a part of a page")
    func fallback() async throws {
        try await TestServer.with(files: Self.files) { server async throws in
            #expect(try await server.get("/users/7", ["Accept: text/html"]).status == 404)
            server.site.options = SiteOptions(fallback: "index.html")
            let page = try await server.get("/users/7", ["Accept: text/html,*/*;q=0.8"])
            #expect(page.status == 200 && page.text == "app" && page["Cache-Control"] == "no-cache")
            #expect(try await server.get("/users/7", ["Sec-Fetch-Dest: document"]).status == 200)
            #expect(try await server.get("/app.js", ["Accept: */*"]).status == 404)
            #expect(try await server.get("/users/7").status == 200)
            #expect(try await server.get("/users/7", ["Accept: image/png"]).status == 404)
            #expect(try await server.get("/app.js", ["Sec-Fetch-Dest: script", "Accept: text/html"]).status == 404)
            // What was loaded with an older release, and is gone.
            let old = try await server.get("/assets/index-BXk3dJ2a.js", ["Accept: text/html"])
            #expect(old.text == "app" && old["Cache-Control"] == "no-cache")
        }
    }

    @Test("a folder without a first page shows what is in it, if that is wanted")
    func listings() async throws {
        try await TestServer.with(files: Self.files) { server async throws in
            #expect(try await server.get("/docs/").status == 404)
            server.site.options = SiteOptions(hasListings: true)
            let page = try await server.get("/docs/")
            #expect(page.status == 200 && page.text.contains("href=\"./a%20b.txt\">a b.txt<"))
            #expect(page.text.contains(">&lt;b&gt;/<") && !page.text.contains("well-known"))
            #expect(try await server.get("/docs")["Location"] == "/docs/")
            #expect(try await server.get("/").text == "app")
            #expect(try await server.get("/none/").status == 404)
            #expect(try await server.get("/pw/").status == 401)
            #expect(try await server.get("/pw/", ["Authorization: Basic YW5uOm9uZQ=="]).status == 200)
        }
    }

    @Test(
        "only what certainly has a hash in its name is kept without asking",
        arguments: [
            ("/assets/index-BXk3dJ2a.css", true), ("/main.3f9ac1d2.js", true), ("/app-5XQ3T7KL.js", true),
            ("/js/main.min.2c26b46b68ffc68ff99b453c1d30413413422d706483bfa0f98a5e886266e7ae.js", true),
            ("/assets/index-DhKqzWpR.js", true), ("/assets/vendor-Ck_9-x2L.js", true),
            ("/assets/index-D-a_8fkq.js", true),
            ("/chunk-KJ7ABQWE.js", true), ("/main-QW3RTZUI.css", true), ("/assets/app-UserList.js", false),
            ("/styles-HOMEPAGE.css", false), ("/assets/my-App-Main.js", false), ("/assets/Site-Top-Menu.css", false),
            ("/assets/js-MyWebApp.js", false), ("/assets/my-Nav-Bar2.js", false), ("/assets/a-Ab1.Cd2e.js", false),
            ("/assets/jquery-migrate3.js", false), ("/assets/logo-DhKqzWpR.svg", false), ("/index-DhKqzWpR.js", false),
            ("/index.html", false),
            ("/7c9e6679-7425-40de-944b-e07fc1f90ae7.jpg", false),
            ("/Roadmap-2c26b46b68ffc68ff99b453c1d304134.html", false),
            ("/photo-IMG20230401.jpg", false), ("/MacBookPro16.pdf", false), ("/case-iPhone4S.jpg", false),
            ("/report-20240315.pdf", false),
            ("/decade2020.html", false), ("/jquery-3.7.1.min.js", false), ("/facade12.css", false),
            ("/covid19ab2020.html", false),
        ])
    func stableNames(path: String, isStable: Bool) { #expect(HashedFileName.isImmutable(path) == isStable) }
}
