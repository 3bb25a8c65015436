internal import Releases

/// What an archive holds, by its paths. Of an entry that comes twice, the last is there.
struct ArchiveCatalog {
    enum Item {
        case file(StoredFile)
        /// A symbolic link, as it was packed.
        case symlink([UInt8])
    }

    private var items: [[UInt8]: Item] = [:]
    private var pathBytes = 0
    /// Whether the archive was made of the folder that is the site: it then names that itself, as `./`.
    var hasRootEntry = false

    /// The item at a place.
    subscript(path: [UInt8]) -> Item? { items[path] }

    mutating func set(_ item: Item, at path: [UInt8]) throws(ArchiveError) {
        // No system has longer links. What comes twice is counted twice: it came.
        if case .symlink(let target) = item {
            guard target.count <= Manifest.maximumPathBytes * 4 else { return }
            pathBytes += target.count
        }
        if items.updateValue(item, forKey: path) == nil { pathBytes += path.count }
        guard items.count <= Manifest.maximumEntries, pathBytes <= Manifest.maximumEncodedBytes else {
            throw .importFailed(.tooManyFiles(directory: "the archive"))
        }
    }

    /// All of it in the order of the paths. Where everything is in one folder, that is the site.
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
