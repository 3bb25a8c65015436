/// Finds files by another spelling of their names in Unicode.
///
/// An é is one character or two, an e and an accent. Editors write the first into links, and a Mac stores the second as
/// the file's name; for people, both are the same name (canonical equivalence, Unicode §3.7). Only names that are not
/// ASCII take up memory here, eight bytes each.
struct UnicodePathIndex: Sendable {
    private struct Item {
        /// Equal for all spellings of a path, and in this process only.
        let hash: UInt32
        let position: UInt32
    }

    private let items: [Item]

    /// Whether all names are ASCII, so that each has one spelling.
    var isEmpty: Bool { items.isEmpty }

    init(_ files: Manifest.Entries) {
        var items: [Item] = []
        for position in files.indices where files.line(at: position).path.contains(where: { $0 >= 0x80 }) {
            items.append(Item(hash: Self.hash(files[position].path), position: UInt32(position)))
        }
        items.sort { ($0.hash, $0.position) < ($1.hash, $1.position) }
        self.items = items
    }

    /// The first file whose path is `path` for a reader.
    func position(of path: String, in files: Manifest.Entries) -> Int? {
        let hash = Self.hash(path)
        let first = partitionPoint(of: items.count) { items[$0].hash < hash }
        let found = items[first...].prefix { $0.hash == hash }.first { files[Int($0.position)].path == path }
        return found.map { Int($0.position) }
    }

    // Strings are equal, and have the same hash, when they are canonically equivalent.
    private static func hash(_ path: String) -> UInt32 { UInt32(truncatingIfNeeded: path.hashValue) }
}
