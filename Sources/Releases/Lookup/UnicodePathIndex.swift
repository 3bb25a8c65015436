/// Finds files by path regardless of Unicode normalization.
///
/// An é is either one code point or an e plus a combining accent. Editors write the first form into links, while macOS
/// stores the second in file names; the two are canonically equivalent (Unicode §3.7). Only non-ASCII paths use memory
/// here, eight bytes each.
struct UnicodePathIndex: Sendable {
    private struct Item {
        /// Equal for all canonically equivalent forms of a path. Valid within this process only.
        let hash: UInt32
        let position: UInt32
    }

    private let items: [Item]

    /// Whether all paths are ASCII, so that none has a second form.
    var isEmpty: Bool { items.isEmpty }

    init(_ files: Manifest.Entries) {
        var items: [Item] = []
        for position in files.indices where files.line(at: position).path.contains(where: { $0 >= 0x80 }) {
            items.append(Item(hash: Self.hash(files[position].path), position: UInt32(position)))
        }
        items.sort { ($0.hash, $0.position) < ($1.hash, $1.position) }
        self.items = items
    }

    /// Returns the position of the first file whose path is canonically equivalent to `path`.
    func position(of path: String, in files: Manifest.Entries) -> Int? {
        let hash = Self.hash(path)
        let first = partitionPoint(of: items.count) { items[$0].hash < hash }
        let found = items[first...].prefix { $0.hash == hash }.first { files[Int($0.position)].path == path }
        return found.map { Int($0.position) }
    }

    // Strings are equal, and have the same hash, when they are canonically equivalent.
    private static func hash(_ path: String) -> UInt32 { UInt32(truncatingIfNeeded: path.hashValue) }
}
