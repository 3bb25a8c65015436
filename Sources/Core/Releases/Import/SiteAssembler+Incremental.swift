// Incremental uploads: the client first sends the files that the store is missing, then the site's file list.
extension SiteAssembler {
    /// Returns the stored content with this hash, or nil. The object stays pinned until the assembler is closed.
    public mutating func pinStoredFile(_ id: ObjectID) throws(ImportError) -> StoredFile? {
        // Pin before the lookup, so that garbage collection can't remove the object after it is found.
        importer.pin?.add(id)
        do throws(StoreError) {
            return try importer.store.size(of: id).map { StoredFile(object: id, size: $0) }
        } catch {
            throw .store(error)
        }
    }

    /// Makes the received files durable without creating a release. They stay pinned while the returned value lives.
    public mutating func commitFiles() throws(ImportError) -> PinnedFiles {
        _ = try importer.finish()
        return PinnedFiles(importer.pin)
    }

    /// Moves the received files into `folder`, which is empty for the top level, and adds the files of `base` that they
    /// don't replace. Returns nil on success.
    public mutating func merge(into base: Manifest, folder: String) throws(ImportError) -> MergeObstacle? {
        var (paths, folders) = (Set<String>(), Set<String>())
        for file in try importer.finish().files {
            let path = folder.isEmpty ? file.path : folder + "/" + file.path
            try importer.addEntry(path, file.object, file.size)
            paths.insert(path)
            folders.formUnion(Self.ancestors(of: path))
        }
        // The sidecar of a replaced file would still serve the old content.
        let sidecars = Set(
            CompressedVariants.Coding.allCases.flatMap { coding in paths.map { $0 + coding.sidecarExtension } })
        for file in base.files where !paths.contains(file.path) && !sidecars.contains(file.path) {
            if folders.contains(file.path) { return .fileAndFolder(file.path) }
            if let path = Self.ancestors(of: file.path).first(where: paths.contains) { return .fileAndFolder(path) }
            guard try pinStoredFile(file.object)?.size == file.size else { return .objectMissing }
            try importer.addEntry(file.path, file.object, file.size)
        }
        return nil
    }

    private static func ancestors(of path: String) -> [String] {
        path.indices.filter { path[$0] == "/" }.map { String(path[..<$0]) }
    }
}

/// The reason why files can't be added to a release.
public enum MergeObstacle: Hashable, Sendable {
    /// The store lacks a file of the release.
    case objectMissing
    /// This path would be both a file and a folder.
    case fileAndFolder(String)
}

/// A handle that protects files from garbage collection until a release references them.
public final class PinnedFiles: Sendable {
    private let pin: ObjectPin?

    init(_ pin: ObjectPin?) { self.pin = pin }
}
