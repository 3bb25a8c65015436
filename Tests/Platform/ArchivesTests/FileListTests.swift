import Glibc
import Testing

@testable import Archives
@testable import Releases

@Suite("Lists of files")
struct FileListTests {
    /// Makes a site of a list, if nothing is missing.
    private static func read(_ name: String, in shop: Workshop) throws -> (
        site: ImportedSite?, missing: FileListImporter.MissingFiles
    ) {
        let file = open(shop.path + "/" + name, O_RDONLY | O_CLOEXEC)
        defer { close(file) }
        var assembly = SiteAssembler(of: "the list", into: shop.store)
        let missing = try FileListImporter.read(file, into: &assembly)
        return (missing.count == 0 ? try assembly.finish() : nil, missing)
    }

    private static let oddFiles = #"""
        mkdir -p site/sub site/.git && cd site
        echo home > index.html; echo one > sub/a.html; echo x > .git/config
        echo odd > $'new\nline'; echo odder > 'back\slash'; echo oddest > $'both\\\n\r'; echo dash > -dash; echo u > grün
        find . -type f -print0 | xargs -0 sha256sum > ../list
        """#

    @Test("the list of sha256sum names what is missing, tar packs just that, and then the list is the site")
    func wholeWay() throws {
        let shop = try Workshop()
        try shop.run(Self.oddFiles)
        try shop.run("tar c -C site index.html > some.tar")
        _ = try shop.site("some.tar")
        let first = try Self.read("list", in: shop)
        #expect(first.site == nil && first.missing.count == 6)
        try shop.write("missing", first.missing.lines)
        try shop.run("cd site && tar c -T ../missing > ../rest.tar")
        #expect(try shop.site("rest.tar").manifest.files.count == 6)
        let second = try Self.read("list", in: shop)
        try shop.run("tar c -C site . > all.tar")
        let site = try #require(second.site)
        #expect(site.manifest.id == (try shop.site("all.tar").manifest.id), "the same site as from an archive of all")
        #expect(site.skippedFiles.count == 1, "a hidden folder is never asked for")
        #expect(try Self.read("list", in: shop).missing == FileListImporter.MissingFiles())
    }

    @Test("where everything is in one folder, that is the site, as in an archive")
    func oneFolder() throws {
        let shop = try Workshop()
        try shop.run(Self.oddFiles)
        try shop.run("tar c site > all.tar; find site -type f -print0 | xargs -0 sha256sum > outside")
        let whole = try shop.site("all.tar")
        #expect(try Self.read("outside", in: shop).site?.manifest.id == whole.manifest.id)
    }

    @Test("files that were sent first stay in the store as long as they are held")
    func holding() throws {
        let shop = try Workshop()
        try shop.run("echo one > a.html; tar c a.html > some.tar; sha256sum a.html > list")
        let file = open(shop.path + "/some.tar", O_RDONLY | O_CLOEXEC)
        defer { close(file) }
        var assembly = SiteAssembler(of: "the files", into: shop.store)
        try ArchiveImporter.read(file, into: &assembly)
        var held: PinnedFiles? = try assembly.commitFiles()
        assembly.close()
        _ = try shop.store.removeUnreferencedIfIdle(keeping: [])
        #expect(try Self.read("list", in: shop).missing.count == 0)
        withExtendedLifetime(held) {}
        held = nil
        _ = try shop.store.removeUnreferencedIfIdle(keeping: [])
        #expect(try Self.read("list", in: shop).missing.count == 1)
    }

    private static let hash = String(repeating: "0a", count: 32)

    @Test("what is no list is refused with the number of the line")
    func refusals() throws {
        let shop = try Workshop()
        let good = "\(Self.hash)  a\n"
        let cases: [(String, FileListImporter.Failure)] = [
            ("", .empty), ("\n", .badLine(1)), (good + "x", .badLine(2)), (good + good.dropLast(), .badLine(2)),
            ("\(Self.hash)  \n", .badLine(1)), ("\(Self.hash) a\n", .badLine(1)),
            ("\(Self.hash.dropLast())  a\n", .badLine(1)),
            ("\\\(Self.hash)  a\\x\n", .badLine(1)), ("\\\(Self.hash)  a\\\n", .badLine(1)),
            ("\(Self.hash)  a\0b\n", .badLine(1)),
            (good + String(repeating: "a", count: 200_000), .badLine(2)),
        ]
        for (text, failure) in cases {
            try shop.write("list", text.utf8)
            #expect(throws: failure, "\(text.prefix(80))") { try Self.read("list", in: shop) }
        }
    }

    @Test("paths that lead out of the site, and more files than a site can have, are not taken")
    func hostile() throws {
        let shop = try Workshop()
        try shop.write("list", "\(Self.hash)  ../a\n\(Self.hash)  /etc/passwd\n\(Self.hash)  .env\n".utf8)
        #expect(throws: ImportError.self, "nothing is left of it") { try Self.read("list", in: shop) }
        let many = (0...Manifest.maximumEntries).map { "\(Self.hash)  \($0)\n" }.joined()
        try shop.write("list", many.utf8)
        #expect(throws: FileListImporter.Failure.importFailed(.tooManyFiles(directory: "the list"))) {
            try Self.read("list", in: shop)
        }
    }

    @Test("a read error is reported with its code, not as a cancellation")
    func readError() throws {
        let shop = try Workshop()
        try shop.run("mkdir list")
        #expect(throws: FileListImporter.Failure.unreadable(code: EISDIR)) { try Self.read("list", in: shop) }
    }
}
