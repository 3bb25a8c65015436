internal import Releases

/// Collects an archive's files and symbolic links by path. If a path occurs twice, the last entry wins.
struct ArchiveCatalog {
    enum Item {
        case file(StoredFile)
        /// A symbolic link with its unresolved target.
        case symlink([UInt8])
    }

    private var items: [[UInt8]: Item] = [:]
    /// The total length of all paths and link targets.
    private var pathBytes = 0
    /// Whether the archive has a `./` entry, which shows that its root is the site's root.
    var hasRootEntry = false

    subscript(path: [UInt8]) -> Item? { items[path] }

    /// Adds or replaces an item. Throws if the archive exceeds a manifest's limits.
    mutating func set(_ item: Item, at path: [UInt8]) throws(ArchiveError) {
        // Ignore link targets longer than any system allows. A duplicate link counts toward the size limit again.
        if case .symlink(let target) = item {
            guard target.count <= Manifest.maximumPathBytes * 4 else { return }
            pathBytes += target.count
        }
        if items.updateValue(item, forKey: path) == nil { pathBytes += path.count }
        guard items.count <= Manifest.maximumEntries, pathBytes <= Manifest.maximumEncodedBytes else {
            throw .importFailed(.tooManyFiles(directory: "the archive"))
        }
    }

    /// Returns the entries as a sorted tree. Without a root entry, a single top-level folder becomes the site's root.
    consuming func makeTree() -> ArchiveTree {
        let slash = UInt8(ascii: "/")
        var entries = items.map { (path: $0.key, item: $0.value) }
        items = [:]
        entries.sort { $0.path.lexicographicallyPrecedes($1.path) }
        if !hasRootEntry, let first = entries.first?.path, let end = first.firstIndex(of: slash) {
            let folder = first[...end]
            if entries.allSatisfy({ $0.path.starts(with: folder) }) {
                for index in entries.indices { entries[index].path.removeFirst(folder.count) }
            }
        }
        return ArchiveTree(entries: entries)
    }
}
