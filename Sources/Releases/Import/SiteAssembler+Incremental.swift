// For whoever sends only what the store lacks: first the files, then the list that makes a site of them.
extension SiteAssembly {
    /// The content with this hash, if the store has it. It stays there until the end of this assembly.
    public mutating func stored(_ id: ObjectID) throws(ImportError) -> StoredFile? {
        // Before it is looked for: what is found then stays.
        files.hold?.add(id)
        do throws(StoreError) {
            return try files.store.size(of: id).map { StoredFile(object: id, size: $0) }
        } catch {
            throw .store(error)
        }
    }

    /// Makes all that came durable, without a site. Nothing of it is removed as long as the answer lives.
    public mutating func keepFiles() throws(ImportError) -> HeldFiles {
        _ = try files.finish()
        return HeldFiles(files.hold)
    }
}

/// Keeps files in the store that no release has yet, for as long as it lives.
public final class HeldFiles: Sendable {
    private let hold: ObjectHold?

    init(_ hold: ObjectHold?) { self.hold = hold }
}
