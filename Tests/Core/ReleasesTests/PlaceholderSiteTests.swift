import Foundation
import Testing

@testable import Releases

@Suite("The page that every card comes with is known")
struct PlaceholderSiteTests {
    private static let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .deletingLastPathComponent().deletingLastPathComponent()
        .appendingPathComponent("overlays/rootfs/usr/share/bramble/site")

    private func files() throws -> [(path: String, content: [UInt8])] {
        try FileManager.default.contentsOfDirectory(atPath: Self.folder.path).map { name in
            (name, Array(try Data(contentsOf: Self.folder.appendingPathComponent(name))))
        }
    }

    private func manifest(_ files: [(path: String, content: [UInt8])]) throws -> Manifest {
        try Manifest(
            entries: files.map {
                Manifest.Entry(path: $0.path, object: ObjectID(hashing: $0.content), size: UInt64($0.content.count))
            })
    }

    @Test("today's page is on the list: whoever changes it adds its hash, and removes none")
    func current() throws { #expect(PlaceholderSite.isEntireContent(of: try manifest(try files()))) }

    @Test("a site is a person's as soon as anything in it is")
    func persons() throws {
        let packaged = try files()
        #expect(!PlaceholderSite.isEntireContent(of: try manifest(packaged + [("mine.html", [1])])))
        let changed = packaged.map { $0.path == "index.html" ? ($0.path, $0.content + [10]) : ($0.path, $0.content) }
        #expect(!PlaceholderSite.isEntireContent(of: try manifest(changed)))
        #expect(!PlaceholderSite.isEntireContent(of: try manifest(packaged.filter { $0.path != "index.html" })))
    }
}
