import Glibc
import LinuxPlatform
import SystemPackage
import Testing

@testable import Releases

/// What an import knows of the one before it.
struct ImportCacheTests {
    let directory = TemporaryFolder.make()

    /// Long after any file was written, so that each may be remembered.
    private var later: Int64 { SiteImporter.wallClockNanoseconds() + 60_000_000_000 }

    private func store(_ fault: StoreFaultInjector? = nil) throws -> ObjectStore {
        try ObjectStore(directory: directory["store"], faultInjector: fault)
    }

    @Test("an unchanged tree is not read again, also by a store opened later, and nothing is written")
    func unchanged() throws {
        for number in 0..<10 { directory.write("site/\(number).html", "\(number)") }
        let first = try SiteImporter.importLocked(at: directory["site"], into: store(), now: later)
        #expect(first.filesRead == 10)
        let recorder = Recorder()
        let reopened = try store(recorder.fault)
        recorder.reset()
        let second = try SiteImporter.importLocked(at: directory["site"], into: reopened, now: later)
        #expect(second.filesRead == 0)
        #expect(second.manifest == first.manifest)
        #expect(recorder.count(of: .create) == 0)
    }

    @Test("a cache that is written in several chunks is complete")
    func large() throws {
        let store = try store()
        for number in 0..<1500 { directory.write("site/\(number).html", "same") }
        for expected in [1500, 0] {
            #expect(try SiteImporter.importLocked(at: directory["site"], into: store, now: later).filesRead == expected)
        }
    }

    @Test("a file that was just written is read again: its next change might not show")
    func fresh() throws {
        let store = try store()
        directory.write("site/index.html", "1")
        for _ in 0..<2 { #expect(try SiteImporter.importSite(at: directory["site"], into: store).filesRead == 1) }
    }

    @Test("a change of the same size with the old time put back is noticed")
    func sneakyChange() throws {
        let store = try store()
        directory.write("site/index.html", "one")
        var status = stat()
        stat(directory["site/index.html"], &status)
        _ = try SiteImporter.importLocked(at: directory["site"], into: store, now: later)
        usleep(20_000)  // More than a tick of the file system's clock.
        directory.write("site/index.html", "two")
        utimensat(AT_FDCWD, directory["site/index.html"], [status.st_atim, status.st_mtim], 0)
        let site = try SiteImporter.importLocked(at: directory["site"], into: store, now: later)
        #expect(site.filesRead == 1)
        #expect(try store.read(site.manifest.files[0].object) == Array("two".utf8))
    }

    @Test("an object that went missing is stored again, whatever the cache says")
    func missingObject() throws {
        let store = try store()
        directory.write("site/index.html", "one")
        let object = try SiteImporter.importLocked(at: directory["site"], into: store, now: later).manifest.files[0]
            .object
        directory.remove("store/" + ObjectStore.relativePath(of: object))
        #expect(try SiteImporter.importLocked(at: directory["site"], into: store, now: later).filesRead == 1)
        #expect(try store.read(object) == Array("one".utf8))
    }

    @Test(
        "a damaged cache counts as none",
        arguments: [
            "", "x", "bramble-import-cache 1\n\(String(repeating: "0", count: 64)) 1 2 3 4 5\n",
            "bramble-import-cache 2", "bramble-import-cache 2\nx",
            "bramble-import-cache 2\n\(String(repeating: "x", count: 96))",
        ])
    func damagedCache(content: String) throws {
        let store = try store()
        directory.write("site/index.html", "one")
        _ = try SiteImporter.importLocked(at: directory["site"], into: store, now: later)
        directory.write("store/import-cache", content)
        #expect(try SiteImporter.importLocked(at: directory["site"], into: store, now: later).filesRead == 1)
        #expect(try SiteImporter.importLocked(at: directory["site"], into: store, now: later).filesRead == 0)
    }

    @Test("what thousands of files were like is found again, and only of those that are still there")
    func largeCache() throws {
        func stamp(_ number: Int) -> FileStamp {
            var status = stat()
            status.st_ino = UInt(number)
            return FileStamp(Stat(rawValue: status))
        }
        let store = try store()
        var first = ImportCache(from: store)
        for number in 0..<5000 { first.insert(ObjectID(hashing: [UInt8(number % 256)]), for: stamp(number)) }
        for number in [0, 999, 4999] { #expect(first.lookUpObject(for: stamp(number)) != nil) }
        try first.save(to: store)
        var second = ImportCache(from: store)
        for number in 0..<5000 where number != 7 {
            #expect(second.lookUpObject(for: stamp(number)) == ObjectID(hashing: [UInt8(number % 256)]))
        }
        #expect(second.isDirty)
        #expect(second.lookUpObject(for: stamp(5000)) == nil)
        second.insert(ObjectID(hashing: []), for: stamp(5000))
        try second.save(to: store)
        var third = ImportCache(from: store)
        #expect(third.lookUpObject(for: stamp(7)) == nil)
        for number in 0...5000 where number != 7 { #expect(third.lookUpObject(for: stamp(number)) != nil) }
        #expect(!third.isDirty)
    }
}
