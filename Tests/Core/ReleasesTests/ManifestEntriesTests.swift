import Testing

@testable import Releases

/// The files of a manifest, as they are found in its text.
struct ManifestEntriesTests {
    private func entry(_ path: String) -> Manifest.Entry {
        Manifest.Entry(path: path, object: ObjectID(hashing: Array(path.utf8)), size: UInt64(path.utf8.count))
    }

    /// Names of all kinds of characters next to each other, above all of those that are escaped.
    private static let paths: [String] = {
        let letters = [
            "", "\u{1}", "\n", " ", "-", ".", "0", "A", "\\", "a", "~", "\u{7F}", "\u{85}", "\u{A0}", "é", "\u{200E}",
            "–", "\u{202E}", "漢", "\u{FEFF}", "！",
        ]
        return letters.flatMap { first in letters.map { "d" + first + "/e" + $0 } }
    }()

    @Test("the files are in the order of the bytes of their paths, however they are spelt in the text")
    func order() throws {
        var builder = ManifestBuilder()
        for path in Self.paths.reversed() { try builder.append(entry(path)) }
        let manifest = try builder.finish()
        let sorted = Self.paths.sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
        #expect(manifest.entries.elementsEqual(sorted.map(entry)))
        #expect(manifest == (try Manifest(entries: Self.paths.map(entry))))
        #expect(try Manifest(decoding: manifest.encoded).entries.elementsEqual(manifest.entries))
    }

    @Test("a file is found by exactly its path")
    func search() throws {
        let manifest = try Manifest(entries: Self.paths.map(entry))
        for path in Self.paths {
            #expect(manifest.entries[path] == entry(path))
            for other in [path + "\u{0}", path + "/", "/" + path, String(path.unicodeScalars.dropLast(2))] {
                #expect(manifest.entries[other] == nil)
            }
        }
        #expect(try Manifest(entries: []).entries["index.html"] == nil)
    }

    @Test("files that come one by one make the manifest that they make together, in order or not")
    func builder() throws {
        let entries = (0..<1000).map { entry("section-\($0 % 7)/page \($0).html") }
        let sorted = entries.sorted { $0.path.utf8.lexicographicallyPrecedes($1.path.utf8) }
        let whole = try Manifest(entries: entries)
        for order in [entries, sorted] {
            var builder = ManifestBuilder()
            for entry in order { try builder.append(entry) }
            #expect(builder.count == 1000)
            #expect(try builder.finish() == whole)
            #expect(builder.count == 0)
        }
    }

    @Test("a path that comes twice is refused, next to itself or not")
    func duplicates() throws {
        for paths in [["a", "a", "b"], ["a", "b", "a"]] {
            var builder = ManifestBuilder()
            for path in paths { try builder.append(entry(path)) }
            #expect(throws: ManifestError(line: 3, reason: .duplicate)) { try builder.finish() }
        }
    }

    @Test("what no manifest can hold is refused when it comes")
    func refusals() throws {
        var builder = ManifestBuilder()
        try builder.append(entry("a"))
        #expect(throws: ManifestError(line: 3, reason: .dotComponent)) { try builder.append(entry("a/../b")) }
        let endless = Manifest.Entry(path: "b", object: ObjectID(hashing: []), size: .max)
        #expect(throws: ManifestError(line: 3, reason: .badSize)) { try builder.append(endless) }
        for number in 1..<Manifest.maximumEntries { try builder.append(entry("\(number)")) }
        #expect(throws: ManifestError(line: 1, reason: .tooManyEntries)) { try builder.append(entry("b")) }
        #expect(try builder.finish().entries.count == Manifest.maximumEntries)
    }
}
