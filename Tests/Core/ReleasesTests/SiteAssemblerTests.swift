import Glibc
import LinuxPlatform
import Testing

@testable import Releases

@Suite("A folder whose files are handed over open")
struct SiteAssemblerTests {
    let directory = TemporaryFolder.make()

    /// What becomes of the site's folder when somebody else opens the files.
    private func handOver(into store: ObjectStore) throws -> (site: ImportedSite, restarts: Int) {
        var assembly = SiteAssembler(of: directory["site"], into: store)
        var items: [(descriptor: Int32, path: String)] = []
        var leftOut: [SkippedFile] = []
        var restarts = 0
        try SiteFolder(at: directory["site"]).enumerateItems { item in
            switch item {
            // A descriptor is good for the time of the call only, so it is copied.
            case .file(let descriptor, let path): items.append((dup(descriptor), path))
            case .skipped(let file): leftOut.append(file)
            case .restart:
                for item in items { close(item.descriptor) }
                (items, leftOut, restarts) = ([], [], restarts + 1)
            }
            return true
        }
        for item in items {
            try assembly.addFile(item.descriptor, at: item.path)
            close(item.descriptor)
        }
        for file in leftOut { try assembly.recordSkipped(file) }
        return (try assembly.finish(), restarts)
    }

    @Test("is the same site as one that is read directly")
    func same() throws {
        let store = try ObjectStore(directory: directory["store"])
        for name in ["index.html", "a/b.html", ".git/config", "z"] { directory.write("site/" + name, name) }
        symlink("a", directory["site/link"])
        symlink("/etc", directory["site/out"])
        mkfifo(directory["site/pipe"], 0o644)
        let (site, restarts) = try handOver(into: store)
        let direct = try SiteImporter.importSite(at: directory["site"], into: store)
        #expect(site.manifest == direct.manifest && site.skippedFiles == direct.skippedFiles && restarts == 0)
        #expect(site.manifest.files.map(\.path) == ["a/b.html", "index.html", "link/b.html", "z"])
    }

    @Test("begins anew without links when those would make it too large")
    func tooManyLinks() throws {
        let store = try ObjectStore(directory: directory["store"])
        directory.write("site/0/page", "page")
        for level in 1...14 {
            directory.makeDirectory("site/\(level)")
            for side in ["a", "b"] { symlink("../\(level - 1)", directory["site/\(level)/\(side)"]) }
        }
        let (site, restarts) = try handOver(into: store)
        #expect(site.manifest.files.map(\.path) == ["0/page"] && restarts == 1)
        #expect(site.skippedFiles.ignored.count == 28)
    }

    @Test("takes regular files only: to read from anything else might never end")
    func special() throws {
        let store = try ObjectStore(directory: directory["store"])
        var assembly = SiteAssembler(of: "site", into: store)
        var ends: [Int32] = [0, 0]
        #expect(pipe(&ends) == 0)
        try assembly.addFile(ends[0], at: "pipe")
        #expect(fcntl(ends[0], F_GETFD) >= 0, "the descriptor stays the caller's")
        ends.forEach { close($0) }
        #expect(throws: ImportError.empty(directory: "site", skipped: 1)) { try assembly.finish() }
    }
}
