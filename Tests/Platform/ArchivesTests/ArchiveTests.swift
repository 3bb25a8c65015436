import Archives
import Glibc
import Testing

@testable import Releases

@Suite("The site in an archive")
struct ArchiveTests {
    private static let folder = """
        mkdir -p public/css public/blog/2024 public/.git
        echo home >public/index.html; echo style >public/css/site.css; : >public/empty.txt
        echo ü >"public/blog/2024/ü b.html"; head -c 300000 /dev/urandom >public/big.bin
        echo secret >public/.env; echo secret >public/.git/config
        ln -s index.html public/home.html; ln -s blog public/news; ln -s /etc/passwd public/out; ln -s .. public/css/up
        ln -s home.html public/home2.html; ln -s nowhere public/broken; ln -s .env public/env
        """

    @Test(
        "is the one that its folder would be, whatever it is packed with",
        arguments: [
            ("tar --format=gnu -cf site -C public .", "tar"), ("tar --format=pax -cf site -C public .", "pax"),
            ("tar --format=ustar -cf site public", "ustar, in its folder"), ("tar -czf site ./public", "gzip"),
            ("tar -cJf site -C public .", "xz"), ("tar --zstd -cf site -C public .", "zstd"),
            ("tar -cjf site -C public .", "bzip2"), ("zip -qry site.zip public && mv site.zip site", "zip"),
            ("cd public && zip -qry ../site.zip . && mv ../site.zip ../site", "zip of what is in it"),
        ], [false, true])
    func kinds(packing: (command: String, name: String), byPipe: Bool) throws {
        let shop = try Workshop()
        try shop.run(Self.folder + "\n" + packing.command)
        let site = try shop.site("site", byPipe: byPipe)
        let direct = try SiteImporter.importSite(at: shop.path + "/public", into: shop.store)
        #expect(site.paths == direct.paths)
        #expect(site.manifest == direct.manifest)
        #expect(site.skippedFiles.count == direct.skippedFiles.count)
        for entry in site.manifest.files { #expect(try shop.store.size(of: entry.object) == entry.size) }
    }

    @Test(
        "is refused if it takes more memory to unpack it than a node has",
        arguments: [
            "tar -c a | xz --lzma2=dict=256MiB >site", "tar -c a | zstd -q --long=27 >site",
            "head -c 100000000 /dev/zero | zstd -q --ultra -22 --stream-size=100000000 >site",
            "tar -cf t a; (head -c 512 t | zstd -q; tail -c +513 t | zstd -q --long=27) >site",
            #"(printf 'P*M\x18\x01\x00\x00\x00x'; tar -c a | zstd -q --long=27) >site"#,
            "tar -c a | zstd -q --long=27 | gzip >site", "tar -c a | zstd -q --long=27 | xz >site",
            "python3 -c \"import zipfile; zipfile.ZipFile('site', 'w', zipfile.ZIP_LZMA).write('a')\"",
        ])
    func memory(packing: String) throws {
        let shop = try Workshop()
        try shop.run("echo a >a; tar -c a | xz -9 >largest; tar -c a | zstd -q -19 >usual; \(packing)")
        for name in ["largest", "usual"] { #expect(try shop.site(name).paths == ["a"]) }
        #expect(throws: ArchiveError.memoryLimitExceeded) { try shop.site("site") }
    }

    @Test("may consist of several zstd frames, and the window of each is checked")
    func zstdFrames() throws {
        let shop = try Workshop()
        try shop.run(
            #"""
            head -c 400000 /dev/urandom >a; head -c 400000 /dev/zero >b; seq 100000 >c; tar -cf t a b c
            head -c 1000000 t >first; tail -c +1000001 t >rest
            (zstd -qc first; printf 'P*M\x18\x01\x00\x00\x00x') >start
            (cat start; zstd -qc --no-check rest) >small; (cat start; cat rest | zstd -q --long=27) >large
            """#)
        #expect(try shop.site("small").paths == ["a", "b", "c"])
        #expect(throws: ArchiveError.memoryLimitExceeded) { try shop.site("large") }
    }

    @Test("has the names that its owner gave them, also in a zip from an old Windows")
    func names() throws {
        let shop = try Workshop()
        let names = Array(0x80...0xFF as ClosedRange<UInt8>)
        try shop.run(
            """
            python3 - <<'END'
            import zipfile
            every = bytes(range(128, 256)).decode("cp850")
            with zipfile.ZipFile("new.zip", "w") as new: new.writestr("Größe " + every, "x")
            zipfile.ZipInfo._encodeFilenameFlags = lambda self: (self.filename.encode("cp850"), self.flag_bits)
            with zipfile.ZipFile("old.zip", "w") as old: old.writestr("Größe " + every, "x")
            END
            """)
        let paths = try shop.site("new.zip").paths
        #expect(paths.first?.unicodeScalars.count == names.count + 6)
        #expect(try shop.site("old.zip").paths == paths)
    }

    @Test("is taken from the folder that all of it is in, but not from one that is a part of it")
    func folders() throws {
        let shop = try Workshop()
        try shop.run("mkdir -p public/en __MACOSX/public; echo a >public/en/index.html; echo b >__MACOSX/public/._en")
        try shop.run("touch ._public; tar -cf mac ._public __MACOSX public; tar -cf part -C public .")
        #expect(try shop.site("mac").paths == ["en/index.html"])
        #expect(try shop.site("part").paths == ["en/index.html"])
        try shop.run("echo c >readme.txt; tar -cf two public readme.txt")
        #expect(try shop.site("two").paths == ["public/en/index.html", "readme.txt"])
    }

    @Test("names a hidden folder once, and a Mac's metadata not at all")
    func leftOut() throws {
        let shop = try Workshop()
        try shop.run("mkdir __MACOSX .a; touch index.html __MACOSX/1 __MACOSX/2 .a/1 .a/2")
        try shop.run("tar -cf mac index.html __MACOSX/1 .a/1 __MACOSX/2 .a/2")
        #expect(try shop.site("mac").skippedFiles.ignored.files.map(\.path) == [".a"])
    }

    @Test("has the last of the files that come twice, and what hard links name")
    func twice() throws {
        let shop = try Workshop()
        try shop.run(
            """
            echo old >a; echo b >b; ln b c; tar -cf site a b c; echo new >a; tar -rf site a
            """)
        let site = try shop.site("site")
        #expect(site.paths == ["a", "b", "c"])
        #expect(
            try site.manifest.files.map { String(decoding: try shop.store.read($0.object), as: UTF8.self) } == [
                "new\n", "b\n", "b\n",
            ])
    }

    @Test("never gets a path that is not in the site")
    func hostilePaths() throws {
        let shop = try Workshop()
        try shop.python(
            """
            for name in ['../up', '/etc/passwd', 'a/../../b', 'a/..', 'ok/./b//c', './/d', 'x' * 3000, '.hidden/x', '.hidden/y',
                         'new\\nline', 'c:\\\\d', 'b\\udcff', '..', '.well-known/x']:
                tar(name)
            tar('fifo', '', type=tarfile.FIFOTYPE)
            tar('device', '', type=tarfile.CHRTYPE)
            tar('link', '', type=tarfile.SYMTYPE, linkname='../../../../etc/passwd')
            tar('hard', '', type=tarfile.LNKTYPE, linkname='/etc/passwd')
            """)
        let site = try shop.site("odd.tar")
        #expect(site.paths == [".well-known/x", "c:\\d", "d", "new\nline", "ok/b/c"])
        #expect(site.skippedFiles.problems.count == 6)
        #expect(site.skippedFiles.ignored.files.map(\.reason).contains(.symlinkOutsideSite))
        #expect(site.skippedFiles.count == 12)
    }

    @Test("has what its links lead to, in no circles, and without them if that is too much")
    func links() throws {
        let shop = try Workshop()
        try shop.python(
            """
            link = lambda name, to: tar(name, '', type=tarfile.SYMTYPE, linkname=to)
            tar('a/b/page'); link('a/b/up', '..'); link('self', 'self'); link('top', '.'); link('again', 'a/b/up/b/page')
            link('x', 'y'); link('y', 'x'); link('z', 'a/b'); link('z/page2', 'self'); tar('taken/page'); link('taken', 'a')
            """)
        let site = try shop.site("odd.tar")
        #expect(site.paths == ["a/b/page", "again", "taken/page"])
        try shop.python(
            """
            tar('0/page')
            for level in range(1, 40):
                for side in 'ab': tar(f'{level}/{side}', '', type=tarfile.SYMTYPE, linkname=f'../{level - 1}')
            """)
        let large = try shop.site("odd.tar")
        #expect(large.paths == ["0/page"])
        #expect(large.skippedFiles.ignored.files.allSatisfy { $0.reason == .symlinkExceedsLimits })
    }

    @Test("may have so many files and no more")
    func tooMany() throws {
        let shop = try Workshop()
        try shop.python("for number in range(100_001): tar(str(number), '')")
        #expect(throws: ArchiveError.importFailed(.tooManyFiles(directory: "the archive"))) { try shop.site("odd.tar") }
    }

    @Test("that does not fit on the disk leaves nothing there")
    func bomb() throws {
        let full = Countdown(2000)
        let shop = try Workshop(fault: full.fault)
        try shop.run("echo small >a; head -c 1000000000 /dev/zero >b; tar -czf site a b; rm b")
        let error = #expect(throws: ArchiveError.self) { try shop.site("site") }
        guard case .importFailed(.store(.noSpace)) = error else {
            Issue.record("\(String(describing: error))")
            return
        }
        try shop.run("test -z \"$(find store/objects store/tmp -type f)\"")
    }

    @Test("can't be in what is no archive")
    func others() throws {
        let shop = try Workshop()
        try shop.run(
            "echo '<html>hello' >page; gzip -k page; : >nothing; mkdir .x; tar -cf hidden .x; zip -q empty.zip page")
        for name in ["page", "page.gz"] { #expect(throws: ArchiveError.notAnArchive) { try shop.site(name) } }
        #expect(throws: ArchiveError.empty) { try shop.site("nothing", byPipe: true) }
        #expect(throws: ArchiveError.importFailed(.empty(directory: "the archive", skipped: 1))) {
            try shop.site("hidden")
        }
        try shop.run("printf geheim >secret; zip -qP word locked.zip secret")
        #expect(throws: ArchiveError.encrypted) { try shop.site("locked.zip") }
    }
}
