import LinuxPlatform
import Publishing
import Releases
import Testing

@testable import BrambleDaemon
@testable import TestSupport

@Suite("What a node published before nodes shared their sites can be listed")
struct LegacyReleasesTests {
    private let directory: TemporaryFolder
    private let store: ObjectStore

    init() throws {
        directory = try TemporaryFolder()
        store = try ObjectStore(directory: directory.path + "/store")
    }

    private func keep(_ page: String) throws -> ReleaseID {
        let content = Array(page.utf8)
        let entry = Manifest.Entry(path: "index.html", object: try store.put(content), size: UInt64(content.count))
        return try store.save(try Manifest(entries: [entry]))
    }

    @Test("the latest come first, with what people can tell them apart by")
    func latest() throws {
        let history = try (1...12).map { try keep("page \($0)") }
        let releases = LegacyReleases.list(history, in: store)
        #expect(releases.map(\.edition.release) == Array(history.prefix(10)))
        #expect(releases.allSatisfy { $0.edition.number == 0 && $0.files == 1 && $0.bytes >= 6 && $0.time > 0 })
    }

    @Test("what is damaged or gone, or came with the package, is passed over")
    func others() throws {
        let (gone, damaged, mine) = (try keep("gone"), try keep("damaged"), try keep("mine"))
        #expect(try store.removeUnreferenced(keeping: [damaged, mine]).releases == 1)
        try TestFiles.write("bramble", to: "\(store.path)/releases/\(damaged)")
        let page = try #require(PlaceholderSite.indexPageHashes.first)
        let entry = Manifest.Entry(path: "index.html", object: page, size: 1)
        let packaged = try store.save(try Manifest(entries: [entry]))
        let releases = LegacyReleases.list([packaged, gone, damaged, mine], in: store)
        #expect(releases.map(\.edition.release) == [mine])
    }
}
