import Glibc
import LinuxPlatform
import Testing

@testable import Releases

/// Symbolic links in a site.
struct SymlinkResolverTests {
    let directory = TemporaryFolder.make()

    /// Imports the site and answers the contents by path.
    private func imported() throws -> (files: [String: String], leftOut: SkipSummary) {
        let store = try ObjectStore(directory: directory["store"])
        let site = try SiteImporter.importSite(at: directory["site"], into: store)
        var files: [String: String] = [:]
        for entry in site.manifest.files {
            files[entry.path] = String(decoding: try store.read(entry.object), as: UTF8.self)
        }
        return (files, site.skippedFiles)
    }

    @Test("a link is the file or the folder that it leads to, however it is written")
    func follows() throws {
        for version in ["1.0", "2.0"] {
            directory.write("site/\(version)/index.html", version)
            directory.write("site/\(version)/img/logo.svg", "logo \(version)")
        }
        directory.write("site/docs/guide.html", "guide")
        symlink("2.0", directory["site/latest"])
        symlink("latest", directory["site/newest"])
        symlink("../docs/guide.html", directory["site/2.0/help.html"])
        symlink(directory["site/1.0"], directory["site/absolute"])
        symlink("../site/1.0/index.html", directory["site/index.html"])
        let (files, leftOut) = try imported()
        #expect(files["latest/index.html"] == "2.0")
        #expect(files["latest/img/logo.svg"] == "logo 2.0")
        #expect(files["latest/help.html"] == "guide")
        #expect(files["newest/index.html"] == "2.0")
        #expect(files["absolute/img/logo.svg"] == "logo 1.0")
        #expect(files["index.html"] == "1.0")
        #expect(files.count == 5 + 1 + 3 + 3 + 2 + 1)
        #expect(leftOut == SkipSummary())
    }

    @Test("where the site's folder is a link itself, absolute links may name it by either path")
    func linkedRoot() throws {
        directory.write("release-7/1.0/index.html", "x")
        symlink("release-7", directory["site"])
        symlink(directory["site/1.0"], directory["release-7/a"])
        symlink(directory["release-7/1.0"], directory["release-7/b"])
        #expect(try imported().files.keys.sorted() == ["1.0/index.html", "a/index.html", "b/index.html"])
    }

    @Test("a folder whose name only begins like the site's is outside of it")
    func sibling() throws {
        directory.write("site/index.html", "x")
        directory.write("site-2/secret.txt", "secret")
        symlink("../site-2", directory["site/a"])
        symlink(directory["site-2/secret.txt"], directory["site/b.txt"])
        let (files, leftOut) = try imported()
        #expect(files.count == 1)
        #expect(leftOut.ignored.files == ["a", "b.txt"].map { SkippedFile(path: $0, reason: .symlinkOutsideSite) })
    }

    @Test("hidden files stay hidden behind a link")
    func hidden() throws {
        directory.write("site/1.0/index.html", "x")
        directory.write("site/1.0/.env", "secret")
        symlink("1.0", directory["site/latest"])
        #expect(try imported().files.keys.sorted() == ["1.0/index.html", "latest/index.html"])
    }

    @Test("a link to something hidden shows nothing of it; what is public by its name is no secret")
    func toHidden() throws {
        directory.write("site/index.html", "x")
        directory.write("site/.env", "secret")
        directory.write("site/.old/1.0/page.html", "secret")
        directory.write("site/.well-known/security.txt", "public")
        symlink(".env", directory["site/config.txt"])
        symlink(".old/1.0", directory["site/old"])
        symlink(".well-known/security.txt", directory["site/security.txt"])
        let (files, leftOut) = try imported()
        #expect(files.keys.sorted() == [".well-known/security.txt", "index.html", "security.txt"])
        let hidden = leftOut.ignored.files.filter { $0.reason == .symlinkToHidden }.map(\.path)
        #expect(hidden == ["config.txt", "old"])
    }

    @Test("links that lead back to where they are end there")
    func circles() throws {
        for name in ["a/a.txt", "b/b.txt"] { directory.write("site/" + name, name) }
        symlink("..", directory["site/a/up"])
        symlink(".", directory["site/a/here"])
        symlink("../b", directory["site/a/to-b"])
        symlink("../a", directory["site/b/to-a"])
        symlink("self", directory["site/self"])
        let (files, leftOut) = try imported()
        #expect(files.keys.sorted() == ["a/a.txt", "a/to-b/b.txt", "b/b.txt", "b/to-a/a.txt"])
        let ends = ["a/here", "a/to-b/to-a", "a/up", "b/to-a/here", "b/to-a/to-b", "b/to-a/up", "self"]
        #expect(leftOut.ignored.files.map(\.path) == ends)
    }

    @Test("links that would double the site again and again are left out, and the site's own files stay")
    func explosion() throws {
        for level in 0..<40 {
            directory.write("site/\(level)/page.txt", "\(level)")
            for link in ["x", "y"] { symlink("../\(level + 1)", directory["site/\(level)/\(link)"]) }
        }
        directory.makeDirectory("site/40")
        let (files, leftOut) = try imported()
        #expect(files.keys.sorted() == (0..<40).map { "\($0)/page.txt" }.sorted())
        #expect(leftOut.ignored.count == 80)
        #expect(leftOut.ignored.files.allSatisfy { $0.reason == .symlinkExceedsLimits })
    }
}
