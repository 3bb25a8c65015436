/// Which paths people can read now: those of the active release. Looked up only when it is asked for the first time, for
/// most imports never need to know.
struct ServedPaths {
    private enum State {
        case none
        case unloaded(ObjectStore)
        case loaded(Manifest)
    }

    private var state: State

    /// The paths of this store's active release; none without a store.
    init(of store: ObjectStore?) { state = store.map { .unloaded($0) } ?? .none }

    /// Whether there is a file at `path`, or one in the directory of that path.
    mutating func contains(_ path: String) -> Bool {
        if case .unloaded(let store) = state {
            let active = try? store.active
            let manifest = active.flatMap { try? store.manifest($0) }
            state = manifest.map { .loaded($0) } ?? .none
        }
        guard case .loaded(let manifest) = state else { return false }
        return Self.contains(path, in: manifest.files) || Self.contains(path + "/", in: manifest.files)
    }

    /// Whether a path is `wanted`, or starts with it if that ends with a slash.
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
