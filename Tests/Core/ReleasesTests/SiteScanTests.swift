import Glibc
import LinuxPlatform
import Testing

@testable import Releases

/// A look at a directory without publishing it; and what attempts that failed leave behind.
struct SiteScanTests {
    let directory = TemporaryFolder.make()

    @Test("a look finds what a publication would, and writes nothing")
    func finds() throws {
        directory.write("site/index.html", "x")
        directory.write("site/sub/page.html", "x")
        symlink("/", directory["site/out"])
        let survey = try SiteScan(of: directory["site"], servedFrom: directory["store"])
        #expect(survey.fileCount == 2 && survey.hasIndexPage)
        #expect(survey.skippedFiles.ignored.files == [SkippedFile(path: "out", reason: .symlinkOutsideSite)])
        #expect(!directory.exists("store"))
        #expect(throws: ImportError.missing(directory: directory["none"])) { try SiteScan(of: directory["none"]) }
    }

    @Test("a look tells whether anything has changed, however deep")
    func tellsChanges() throws {
        directory.write("site/a/b/c.html", "one")
        directory.write("site/a/b/d.html", "one")
        let first = try SiteScan(of: directory["site"])
        #expect(try SiteScan(of: directory["site"]) == first)
        usleep(20_000)  // More than a tick of the file system's clock.
        directory.write("site/a/b/c.html", "two")
        let second = try SiteScan(of: directory["site"])
        #expect(second != first)
        rename(directory["site/a/b/c.html"], directory["site/a/b/e.html"])
        #expect(try SiteScan(of: directory["site"]) != second)
    }

    @Test("what an attempt wrote that came to nothing is not written again")
    func keepsProgress() throws {
        let recorder = Recorder()
        let store = try ObjectStore(directory: directory["store"], faultInjector: recorder.fault)
        for number in 0..<9 { directory.write("site/\(number).html", "page \(number)") }
        recorder.reset()
        #expect(throws: ImportError.cancelled) {
            try store.importAndActivate(directory["site"]) { recorder.count(of: .create) < 6 }
        }
        #expect(try store.active == nil)
        #expect(directory.list("store/tmp").isEmpty)
        recorder.reset()
        _ = try store.importAndActivate(directory["site"])
        // Three pages, the cache or not, the manifest, the active release.
        let objects = recorder.steps.filter { $0.step == .rename && $0.name.hasPrefix("objects/") }
        #expect(objects.count == 3)
    }

    @Test("a site that does not fit leaves the disk as empty as it was", .enabled(if: System.canMount))
    func makesRoom() throws {
        directory.makeDirectory("disk")
        #expect(System.mountMemory(at: directory["disk"], bytes: 1 << 20))
        defer { System.unmount(directory["disk"]) }
        let store = try ObjectStore(directory: directory["disk/store"])
        for number in 0..<8 {
            directory.write("site/\(number).bin", [UInt8](repeating: UInt8(number), count: 200_000))
        }
        #expect(throws: ImportError.self) { try store.importAndActivate(directory["site"]) }
        #expect(directory.list("disk/store/objects").flatMap { directory.list("disk/store/objects/" + $0) }.isEmpty)
    }
}
