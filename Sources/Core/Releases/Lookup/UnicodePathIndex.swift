/// Finds files by path regardless of Unicode normalization, and optionally of case.
///
/// An é is either one code point or an e plus a combining accent. Editors write the first form into links, while macOS
/// stores the second in file names; the two are canonically equivalent (Unicode §3.7). Only non-ASCII paths use memory
/// here, eight bytes each. With `foldsCase`, so do those with capitals.
struct UnicodePathIndex: Sendable {
    private struct Item {
        /// Equal for all canonically equivalent forms of a path. Valid within this process only.
        let hash: UInt32
        let position: UInt32
    }

    private let items: [Item]

    /// Whether all paths are ASCII, so that none has a second form.
    var isEmpty: Bool { items.isEmpty }

    init(_ files: Manifest.Entries, foldsCase: Bool = false) {
        func isIndexed(_ byte: UInt8) -> Bool { byte >= 0x80 || foldsCase && byte >= 0x41 && byte <= 0x5A }
        var items: [Item] = []
        for position in files.indices where files.line(at: position).path.contains(where: isIndexed) {
            let path = files[position].path
            items.append(Item(hash: Self.hash(foldsCase ? path.lowercased() : path), position: UInt32(position)))
        }
        items.sort { ($0.hash, $0.position) < ($1.hash, $1.position) }
        self.items = items
    }

    /// Returns the position of the first file whose path is canonically equivalent to `path`.
    func position(of path: String, in files: Manifest.Entries) -> Int? {
        candidates(for: path).first { files[$0].path == path }
    }

    /// Returns the positions of the files whose indexed path has the hash of `path`.
    func candidates(for path: String) -> [Int] {
        let hash = Self.hash(path)
        let first = partitionPoint(of: items.count) { items[$0].hash < hash }
        return items[first...].prefix { $0.hash == hash }.map { Int($0.position) }
    }

    // Strings are equal, and have the same hash, when they are canonically equivalent.
    private static func hash(_ path: String) -> UInt32 { UInt32(truncatingIfNeeded: path.hashValue) }
}
