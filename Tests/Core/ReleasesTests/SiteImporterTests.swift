import Glibc
import LinuxPlatform
import Synchronization
import Testing

@testable import Releases

struct SiteImporterTests {
    let directory = TemporaryFolder.make()

    private func store(_ fault: StoreFaultInjector? = nil) throws -> ObjectStore {
        try ObjectStore(directory: directory["store"], faultInjector: fault)
    }

    private func paths(_ site: ImportedSite) -> [String] { site.manifest.files.map(\.path) }

    @Test("regular files become the site, in the order of their paths")
    func files() throws {
        let store = try store()
        for name in ["index.html", "css/site.css", "a b/ü.txt", "empty.txt"] { directory.write("site/" + name, name) }
        directory.write("site/empty.txt", "")
        let site = try SiteImporter.importSite(at: directory["site"], into: store)
        #expect(paths(site) == ["a b/ü.txt", "css/site.css", "empty.txt", "index.html"])
        #expect(site.skippedFiles == SkipSummary())
        #expect(site.warnings.isEmpty)
        for entry in site.manifest.files where entry.path != "empty.txt" {
            #expect(try store.read(entry.object) == Array(entry.path.utf8))
            #expect(entry.size == UInt64(entry.path.utf8.count))
        }
    }

    @Test("a file that was put there again is written out, though the store knows its content", arguments: [3, 9])
    func writesOut(count: Int) throws {
        let recorder = Recorder()
        let store = try store(recorder.fault)
        for _ in 0..<2 {
            for number in 0..<count { directory.write("site/\(number).html", "page \(number)") }
            recorder.reset()
            #expect(try SiteImporter.importSite(at: directory["site"], into: store).filesRead == count)
            #expect(count < 5 ? recorder.count(of: .syncSource) == count : recorder.count(of: .syncFileSystem) == 1)
        }
    }

    @Test("hidden files, special files and links out of the site are left out and reported; .well-known is not hidden")
    func skips() throws {
        let secret = TemporaryFolder.make()
        secret.write("secret.txt", "secret")
        for name in ["index.html", ".git/config", ".env", "a/.DS_Store", ".well-known/security.txt"] {
            directory.write("site/" + name, name)
        }
        directory.makeDirectory("site/lost+found")
        symlink(secret["secret.txt"], directory["site/link.txt"])
        symlink(secret.path, directory["site/linked"])
        symlink("nowhere", directory["site/dangling"])
        mkfifo(directory["site/pipe"], 0o644)
        mknod(directory["site/socket"], S_IFSOCK | 0o644, 0)
        directory.write("site/bad", "x")
        let bad: [CChar] = Array(directory["site/b"].utf8CString.dropLast()) + [CChar(bitPattern: 0xFF), 0]
        rename(directory["site/bad"], bad)
        let site = try SiteImporter.importSite(at: directory["site"], into: store())
        #expect(paths(site) == [".well-known/security.txt", "index.html"])
        #expect(
            site.skippedFiles.ignored.files.map(\.description) == [
                ".env (hidden)", "b\u{FFFD} (its name isn't UTF-8)",
                "dangling (a broken link: No such file or directory)",
                "link.txt (a link that leads out of the site)", "linked (a link that leads out of the site)",
                "lost+found (it belongs to the file system)", "pipe (not a regular file)",
                "socket (not a regular file)",
            ])
        // .git and .DS_Store
        #expect(site.skippedFiles.clutterCount == 2)
        #expect(site.skippedFiles.problems.count == 0)
    }

    @Test("of a long list of what is left out the beginning is kept, and the count")
    func longList() throws {
        directory.write("site/index.html", "x")
        for number in 100..<150 { symlink("/", directory["site/link-\(number)"]) }
        let leftOut = try SiteImporter.importSite(at: directory["site"], into: store()).skippedFiles
        #expect(leftOut.ignored.count == 50)
        #expect(leftOut.ignored.files.map(\.path) == (100..<120).map { "link-\($0)" })
    }

    @Test("the site's directory itself may be a link")
    func linkedRoot() throws {
        directory.write("release-7/index.html", "x")
        symlink("release-7", directory["site"])
        #expect(paths(try SiteImporter.importSite(at: directory["site"], into: store())) == ["index.html"])
    }

    @Test("a missing directory, a file in its place and an empty one are told apart, and the text says what to do")
    func noSite() throws {
        let store = try store()
        let path = directory["site"]
        func refused(_ error: ImportError, _ remedy: String) {
            #expect(throws: error) { try SiteImporter.importSite(at: path, into: store) }
            #expect(error.description.contains(path))
            #expect(error.description.contains(remedy))
            #expect(error.message(isServing: true).hasSuffix(" The old site is still served."))
            #expect(error.message(isServing: false).hasSuffix(" This node has no site to serve."))
        }
        refused(.missing(directory: path), "mkdir -p")
        directory.write("site", "x")
        refused(.notADirectory(path: path), "bramble.toml")
        directory.remove("site")
        directory.makeDirectory("site/empty/too")
        refused(.empty(directory: path, skipped: 0), "index.html")
        directory.write("site/.git/config", "x")
        refused(.empty(directory: path, skipped: 1), "index.html")
    }

    @Test("a site without index.html is imported with a warning; one deeper down does not count")
    func noIndex() throws {
        directory.write("site/sub/index.html", "x")
        let site = try SiteImporter.importSite(at: directory["site"], into: store())
        #expect(site.warnings == [.noIndexPage(directory: directory["site"])])
        #expect(site.warnings[0].description.contains("Add one"))
        directory.write("site/index.htm", "home")
        #expect(try SiteImporter.importSite(at: directory["site"], into: store()).warnings.isEmpty)
    }

    @Test("a file or directory that can't be read is left out and reported", arguments: ["private.txt", "private"])
    func unreadable(name: String) throws {
        directory.write("site/index.html", "x")
        directory.write("site/" + name + (name == "private" ? "/x" : ""), "x")
        chmod(directory["site/" + name], 0)
        defer { chmod(directory["site/" + name], 0o700) }
        chmod(directory.path, 0o777)
        let site = try System.unprivileged { try SiteImporter.importSite(at: directory["site"], into: store()) }
        #expect(paths(site) == ["index.html"])
        #expect(site.skippedFiles.problems.files == [SkippedFile(path: name, reason: .unreadable(EACCES))])
    }

    @Test(
        "what people can read now is not left out: that release stays, and the file is named",
        arguments: ["private.txt", "private"])
    func unreadablePage(name: String) throws {
        chmod(directory.path, 0o777)
        directory.write("site/index.html", "x")
        directory.write("site/" + name + (name == "private" ? "/x" : ""), "x")
        let active = try System.unprivileged { try store().importAndActivate(directory["site"]).release }
        directory.write("site/index.html", "new")
        chmod(directory["site/" + name], 0)
        defer { chmod(directory["site/" + name], 0o700) }
        let error = #expect(throws: ImportError.self) {
            try System.unprivileged { try store().importAndActivate(directory["site"]) }
        }
        #expect(error == .unreadable(file: directory["site/" + name], code: EACCES))
        #expect(error?.description.contains("chmod") == true)
        #expect(try store().active == active)
    }

    @Test("a site of which nothing can be read is refused, and a file is named")
    func nothingReadable() throws {
        chmod(directory.path, 0o777)
        directory.write("site/index.html", "x")
        chmod(directory["site/index.html"], 0)
        #expect(throws: ImportError.unreadable(file: directory["site/index.html"], code: EACCES)) {
            try System.unprivileged { try SiteImporter.importSite(at: directory["site"], into: store()) }
        }
    }

    @Test("a path that is too long is left out and reported; without any other file it is named")
    func longPath() throws {
        let component = String(repeating: "d", count: 250)
        let long = [component, component, component, component, "file-with-a-longer-name.txt"].joined(separator: "/")
        var path = directory["site"]
        directory.makeDirectory("site")
        for _ in 0..<4 {
            path += "/" + component
            mkdir(path, 0o755)
        }
        directory.write("site/" + long, "x")
        #expect(throws: ImportError.pathTooLong(file: long)) {
            try SiteImporter.importSite(at: directory["site"], into: store())
        }
        directory.write("site/index.html", "x")
        let site = try SiteImporter.importSite(at: directory["site"], into: store())
        #expect(paths(site) == ["index.html"])
        #expect(site.skippedFiles.problems.files == [SkippedFile(path: long, reason: .pathTooLong)])
    }

    // Files that change.

    @Test("a file that changes once while it is read is read again, whole")
    func changesOnce() throws {
        let recorder = Recorder()
        let store = try store(recorder.fault)
        directory.write("site/index.html", "one")
        let appended = Mutex(false)
        recorder.before { [directory] step, _ in
            guard step == .write, !appended.withLock({ $0 }) else { return }
            appended.withLock { $0 = true }
            directory.append("site/index.html", " two")
        }
        let site = try SiteImporter.importSite(at: directory["site"], into: store)
        #expect(try store.read(site.manifest.files[0].object) == Array("one two".utf8))
        #expect(site.manifest.files[0].size == 7)
    }

    @Test("a file overwritten in place while it is read is never stored half old, half new")
    func overwritten() throws {
        let recorder = Recorder()
        let store = try store(recorder.fault)
        let old = [UInt8](repeating: 1, count: 3 * chunkBytes)
        let new = [UInt8](repeating: 2, count: 3 * chunkBytes)
        directory.write("site/index.html", old)
        usleep(20_000)  // More than a tick of the file system's clock.
        let written = Mutex(false)
        recorder.before { [directory] step, _ in
            guard step == .write, !written.withLock({ $0 }) else { return }
            written.withLock { $0 = true }
            directory.write("site/index.html", new)
        }
        let site = try SiteImporter.importSite(at: directory["site"], into: store)
        #expect(written.withLock { $0 })
        #expect(site.manifest.files[0].object == ObjectID(hashing: new))
    }

    @Test("directories that are swapped for links while the import runs do not lead it out of the site")
    func swapped() throws {
        let secret = TemporaryFolder.make()
        for name in ["b.txt", "c.txt"] { secret.write(name, "secret") }
        let recorder = Recorder()
        let store = try store(recorder.fault)
        for name in ["sub/a.txt", "sub/b.txt", "tub/c.txt"] { directory.write("site/" + name, name) }
        symlink("sub", directory["site/zub"])
        recorder.before { [directory] step, _ in
            guard step == .write, !directory.exists("moved-sub") else { return }
            for name in ["sub", "tub"] {
                rename(directory["site/" + name], directory["moved-" + name])
                symlink(secret.path, directory["site/" + name])
            }
        }
        let site = try SiteImporter.importSite(at: directory["site"], into: store)
        #expect(paths(site) == ["sub/a.txt", "sub/b.txt"])
        #expect(try store.read(site.manifest.files[1].object) == Array("sub/b.txt".utf8))
        #expect(
            site.skippedFiles.ignored.files
                == ["tub", "zub"].map { SkippedFile(path: $0, reason: .symlinkOutsideSite) })
    }

    @Test("a file that never stops growing is left out and reported; all that was stored is what its name says")
    func changesAlways() throws {
        let recorder = Recorder()
        let store = try store(recorder.fault)
        directory.write("site/index.html", "good")
        directory.write("site/log.txt", "one")
        recorder.before { [directory] step, _ in
            if step == .write { directory.append("site/log.txt", "more") }
        }
        let site = try SiteImporter.importSite(at: directory["site"], into: store)
        #expect(paths(site) == ["index.html"])
        #expect(site.skippedFiles.problems.files == [SkippedFile(path: "log.txt", reason: .changing)])
        #expect(directory.list("store/tmp").isEmpty)
        for shard in directory.list("store/objects") {
            for rest in directory.list("store/objects/" + shard) {
                let id = try #require(ObjectID(shard + rest))
                #expect(try ObjectID(hashing: store.read(id)) == id)
            }
        }
    }

    @Test("a file that goes away in between is not part of the site")
    func vanishes() throws {
        let recorder = Recorder()
        let store = try store(recorder.fault)
        directory.write("site/index.html", "x")
        directory.write("site/later.tmp", "y")
        recorder.before { [directory] step, _ in if step == .write { directory.remove("site/later.tmp") } }
        #expect(paths(try SiteImporter.importSite(at: directory["site"], into: store)) == ["index.html"])
    }
}
