/// The files that publishing the site folder would revert, because someone else has published in the meantime.
///
/// This is a three-way comparison of the base (the folder at its last publish or checkout), the folder now, and the
/// current release. A file that is unchanged in the folder but changed in the release would revert to its old version.
///
/// Files that the release added or deleted may differ on purpose: a full copy from a laptop omits some files and brings
/// others. They count only if the folder contains none of the release's changes.
public struct RevertedFiles: Hashable, Sendable {
    /// The first 20 paths that would be reverted, in path order.
    public private(set) var paths: [String] = []
    /// The total number of files that would be reverted.
    public private(set) var count = 0

    /// The maximum number of paths to show to the user.
    static let maxPaths = 20

    /// Whether publishing would revert nothing.
    public var isEmpty: Bool { count == 0 }

    private init() {}

    /// Compares `folder` with its earlier state `base` and with the `current` release.
    public init(publishing folder: Manifest, since base: Manifest, over current: Manifest) {
        var (changed, all) = (RevertedFiles(), RevertedFiles())
        var includesNewerChange = false
        guard base != current else { return }
        PathMerge.walk([base.files, folder.files, current.files]) { path, objects in
            let (baseObject, local, currentObject) = (objects[0], objects[1], objects[2])
            guard baseObject != currentObject else { return }
            // An import can change these by itself, so they don't show that the folder is up to date.
            let isTranslated = ["_redirects", "_headers", "netlify.toml"].contains { path.elementsEqual($0.utf8) }
            if local == currentObject, !isTranslated { includesNewerChange = true }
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

/// A merge join of several manifests by path.
enum PathMerge {
    /// Calls `visit` in path order for every path in any manifest, passing each manifest's object at that path.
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
    /// Calls `visit` in path order for every file in this manifest or `other`, passing the object that each has at that
    /// path.
    public func forEachPath(
        comparedWith other: Manifest?, _ visit: (_ path: String, _ other: ObjectID?, _ own: ObjectID?) -> Void
    ) {
        let manifests = [files] + (other.map { [$0.files] } ?? [])
        PathMerge.walk(manifests) { path, objects in
            visit(EscapedPath.decodedPath(of: path), objects.count > 1 ? objects[1] : nil, objects[0])
        }
    }
}
