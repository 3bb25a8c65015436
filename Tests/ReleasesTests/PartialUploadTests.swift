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
            ("post-11111111.html", "post-22222222.html", true), ("a.html app-11111111.js", "a.html", true),
            ("IMG-20260101.jpg IMG-20260102.jpg", "IMG-20260103.jpg", true), ("a.html", "a.html b.html", false),
            ("a-11111111.js b-11111111.js.gz logo.11111111.png", "c-22222222.js logo.22222222.png", false),
            ("_next/11111111/a.json", "_next/22222222/a.json", false),
        ])
    func question(live: String, upload: String, asks: Bool) throws {
        let part = PartialUpload(try site(upload), named: "dist", over: try site(live), privatePaths: [])
        #expect((part != nil) == asks)
    }
}
