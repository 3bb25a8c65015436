import Testing
import Wire

@testable import Releases

struct PartialUploadTests {
    private func site(_ paths: String) throws -> Manifest {
        try Manifest(
            entries: "index.html \(paths)".split(separator: " ").sorted().map {
                Manifest.Entry(path: String($0), object: ObjectID(hashing: [UInt8]()), size: 0)
            })
    }

    @Test(
        "a folder needs a question if it removes more than outdated hashed assets",
        arguments: [
            ("a.html", "", true), ("a.html b.html", "a.html", true), ("a.html site.css", "a.html new.css", true),
            ("post-3f9ac1d2.html", "post-BXk3-J2a.html", true), ("a.html app-3f9ac1d2.js", "a.html", true),
            ("a-3f9ac1d2.jpg a-4f9ac1d2.jpg", "a-5f9ac1d2.jpg", true), ("a.html", "a.html b.html", false),
            ("a-3f9ac1d2.js b-3f9ac1d2.js.gz logo.3f9ac1d2.png", "c-BXk3-J2a.js logo.BXk3-J2a.png", false),
            ("_next/3f9ac1d2/a.json", "_next/BXk3-J2a/a.json", false),
        ])
    func question(live: String, upload: String, asks: Bool) throws {
        let part = PartialUpload(try site(upload), named: "dist", over: try site(live), privatePaths: [])
        #expect((part != nil) == asks)
    }

    @Test(
        "a date, a counter or a word is no hash",
        arguments: [
            "photo-202#0101.jpg", "photo-202#0101a.jpg", "photo-202#-01-01.jpg", "photo-202#0101T120000Z.jpg",
            "trip-DSC0000#.jpg", "trip-0F5A123#.jpg", "IMG-20260101-WA000#.jpg", "menu-december#.pdf",
            "results-202#.json", "calendars/#.json", "photo-#23e4567-e89b-12d3-a456-42661a174b00.jpg",
        ])
    func noHash(pattern: String) throws {
        let names = ["6", "7"].map { pattern.split(separator: "#").joined(separator: $0) }
        #expect(PartialUpload(try site(names[1]), named: "dist", over: try site(names[0]), privatePaths: []) != nil)
    }
}
