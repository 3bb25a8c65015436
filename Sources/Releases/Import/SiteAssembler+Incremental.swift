// For whoever sends only what the store lacks: first the files, then the list that makes a site of them.
extension SiteAssembler {
    /// The content with this hash, if the store has it. It stays there until the end of this assembly.
    public mutating func pinStoredFile(_ id: ObjectID) throws(ImportError) -> StoredFile? {
        // Before it is looked for: what is found then stays.
        importer.pin?.add(id)
        do throws(StoreError) {
            return try importer.store.size(of: id).map { StoredFile(object: id, size: $0) }
        } catch {
            throw .store(error)
        }
    }

    /// Makes all that came durable, without a site. Nothing of it is removed as long as the answer lives.
    public mutating func commitFiles() throws(ImportError) -> PinnedFiles {
        _ = try importer.finish()
        return PinnedFiles(importer.pin)
    }
}

/// Keeps files in the store that no release has yet, for as long as it lives.
public final class PinnedFiles: Sendable {
    private let pin: ObjectPin?

    init(_ pin: ObjectPin?) { self.pin = pin }
}
