/// The paths that the active release serves. The manifest is loaded lazily, because most imports never need it.
struct ServedPaths {
    private enum State {
        case none
        case unloaded(ObjectStore)
        case loaded(Manifest)
    }

    private var state: State

    /// Uses the active release of `store`. Without a store, no path is served.
    init(of store: ObjectStore?) { state = store.map { .unloaded($0) } ?? .none }

    /// Whether `path` is a served file or a directory that contains one.
    mutating func contains(_ path: String) -> Bool {
        if case .unloaded(let store) = state {
            let active = try? store.active
            let manifest = active.flatMap { try? store.manifest($0) }
            state = manifest.map { .loaded($0) } ?? .none
        }
        guard case .loaded(let manifest) = state else { return false }
        return Self.contains(path, in: manifest.files) || Self.contains(path + "/", in: manifest.files)
    }

    /// Whether an entry's path equals `wanted` or, if `wanted` ends with a slash, starts with it.
    static func contains(_ wanted: String, in entries: Manifest.Entries) -> Bool {
        let index = partitionPoint(of: entries.count) {
            entries[$0].path.utf8.lexicographicallyPrecedes(wanted.utf8)
        }
        guard index < entries.count else { return false }
        let found = entries[index].path.utf8
        guard wanted.utf8.last == UInt8(ascii: "/") else { return found.elementsEqual(wanted.utf8) }
        return found.starts(with: wanted.utf8)
    }
}
