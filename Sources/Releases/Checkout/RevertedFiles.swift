/// What the site's folder would undo if it were published now, although others have published since.
///
/// There are three states of the site: the folder as it was when it was last published or checked out (the base), the folder as
/// it is now, and the current release. A file that nobody touched in the folder, but somebody changed in the release, would fall
/// back to its old version.
///
/// A file that only the release has, or only the folder still has, may be what somebody wants: a full copy from a laptop leaves
/// out some files and brings along others. Such files count only if the folder has nothing at all of what changed since.
public struct RevertedFiles: Hashable, Sendable {
    /// The first paths that would fall back, in their order.
    public private(set) var paths: [String] = []
    /// How many there are.
    public private(set) var count = 0

    /// As many as a person reads.
    static let maxPaths = 20

    /// Whether all is well.
    public var isEmpty: Bool { count == 0 }

    private init() {}

    /// Compares the `folder` with what it was (`base`) and with the `current` release.
    public init(publishing folder: Manifest, since base: Manifest, over current: Manifest) {
        var (changed, all) = (RevertedFiles(), RevertedFiles())
        var includesNewerChange = false
        guard base != current else { return }
        PathMerge.walk([base.files, folder.files, current.files]) { path, objects in
            let (baseObject, local, currentObject) = (objects[0], objects[1], objects[2])
            guard baseObject != currentObject else { return }
            if local == currentObject { includesNewerChange = true }
            guard local == baseObject else { return }
            all.add(path)
            if baseObject != nil, currentObject != nil { changed.add(path) }
        }
        self = includesNewerChange ? changed : all
    }

    private mutating func add(_ path: ArraySlice<UInt8>) {
        count += 1
        if paths.count < Self.maxPaths { paths.append(EscapedPath.decodedPath(of: path)) }
    }
}

/// Several manifests side by side, path by path.
enum PathMerge {
    /// Calls `visit` for each path that any of them has, in the order of the paths, with the object that each has there.
    static func walk(
        _ manifests: [Manifest.Entries], _ visit: (_ path: ArraySlice<UInt8>, _ objects: [ObjectID?]) -> Void
    ) {
        var positions = manifests.map(\.startIndex)
        while true {
            let heads = zip(manifests, positions).map { $1 < $0.endIndex ? $0.line(at: $1) : nil }
            guard let first = heads.compactMap({ $0?.path }).min(by: EscapedPath.precedes) else { return }
            var objects: [ObjectID?] = []
            for (index, head) in heads.enumerated() {
                let hasPath = head?.path == first
                objects.append(hasPath ? head?.object : nil)
                if hasPath { positions[index] += 1 }
            }
            visit(first, objects)
        }
    }
}

extension Manifest {
    /// Visits each file that this release or another one has, in the order of their paths, with what each of the two has there.
    public func forEachPath(
        comparedWith other: Manifest?, _ visit: (_ path: String, _ other: ObjectID?, _ own: ObjectID?) -> Void
    ) {
        let manifests = [files] + (other.map { [$0.files] } ?? [])
        PathMerge.walk(manifests) { path, objects in
            visit(EscapedPath.decodedPath(of: path), objects.count > 1 ? objects[1] : nil, objects[0])
        }
    }
}
