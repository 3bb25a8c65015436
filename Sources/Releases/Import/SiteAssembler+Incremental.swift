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
}

/// A handle that protects files from garbage collection until a release references them.
public final class PinnedFiles: Sendable {
    private let pin: ObjectPin?

    init(_ pin: ObjectPin?) { self.pin = pin }
}
