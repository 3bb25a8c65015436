import Testing

@testable import Archives

@Suite("A zip that would fill the memory")
struct ZipLimitTests {
    @Test("is refused before its list of files is loaded, whatever its end record claims")
    func entries() throws {
        let shop = try Workshop()
        try shop.python(
            """
            import struct, zipfile
            with zipfile.ZipFile('one', 'w') as archive: archive.writestr('index.html', 'x')
            data = open('one', 'rb').read()
            start, end = data.index(b'PK\\1\\2'), data.index(b'PK\\5\\6')
            entries = data[start:end] * \(ZipFile.maxEntries + 1000)
            open('site', 'wb').write(data[:start] + entries + struct.pack('<4s4H2IH', b'PK\\5\\6', 0, 0, 1, 1, len(entries), start, 0))
            """)
        #expect(throws: ArchiveError.tooManyEntries) { try shop.site("site") }
    }

    @Test("is refused if a link's target is huge, but not for a large file that is left out")
    func link() throws {
        let shop = try Workshop()
        try shop.python(
            """
            import zipfile
            for name, mode in (('link', 0o120777), ('hidden', 0o100644)):
                with zipfile.ZipFile(name, 'w') as archive:
                    archive.writestr('first.html', 'x')
                    entry = zipfile.ZipInfo('.large')
                    entry.external_attr = mode << 16
                    archive.writestr(entry, 'a' * (8 << 20))
                    archive.writestr('index.html', 'x')
            """)
        // Newer versions of libarchive refuse it themselves.
        #expect(throws: ArchiveError.self) { try shop.site("link") }
        _ = try shop.site("hidden")
    }
}
