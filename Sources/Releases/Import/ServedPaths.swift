/// Which paths people can read now: those of the active release. Looked up only when it is asked for the first time, for
/// most imports never need to know.
struct ServedPaths {
    private enum Knowledge {
        case none
        case store(ObjectStore)
        case manifest(Manifest)
    }

    private var knowledge: Knowledge

    /// The paths of this store's active release; none without a store.
    init(of store: ObjectStore?) { knowledge = store.map { .store($0) } ?? .none }

    /// Whether there is a file at `path`, or one in the directory of that path.
    mutating func have(_ path: String) -> Bool {
        if case .store(let store) = knowledge {
            let active = try? store.active
            let manifest = active.flatMap { try? store.manifest($0) }
            knowledge = manifest.map { .manifest($0) } ?? .none
        }
        guard case .manifest(let manifest) = knowledge else { return false }
        return Self.has(path, in: manifest.files) || Self.has(path + "/", in: manifest.files)
    }

    /// Whether a path is `wanted`, or starts with it if that ends with a slash.
    static func has(_ wanted: String, in entries: Manifest.Entries) -> Bool {
        let place = partitionPoint(of: entries.count) {
            entries[$0].path.utf8.lexicographicallyPrecedes(wanted.utf8)
        }
        guard place < entries.count else { return false }
        let found = entries[place].path.utf8
        guard wanted.utf8.last == UInt8(ascii: "/") else { return found.elementsEqual(wanted.utf8) }
        return found.starts(with: wanted.utf8)
    }
}
