/// Rewrites a site's configuration files during an import, before compression and validation.
public protocol SiteTranslator {
    /// Returns the changes to a site whose objects are in the store.
    func edits(to site: Manifest, skipping skippedFiles: SkipSummary) throws(ImportError) -> SiteEdits
}

/// The changes that a ``SiteTranslator`` makes.
public struct SiteEdits {
    /// The new content by path. Empty content removes the file.
    public var files: [String: [UInt8]] = [:]
    /// What the user should know about them.
    public var warnings: [ImportWarning] = []

    /// Creates an empty set of changes.
    public init() {}

    /// Stores the new content and returns the changed manifest. `importer` must be finished.
    func apply(to site: Manifest, using importer: inout FileImporter) throws(ImportError) -> Manifest {
        guard !files.isEmpty else { return site }
        for file in site.files where files[file.path] == nil {
            try importer.addEntry(file.path, file.object, file.size)
        }
        for (path, content) in files where !content.isEmpty {
            let object = ObjectID(hashing: content)
            importer.pin?.add(object)
            do throws(StoreError) { try importer.store.put(content) } catch { throw .store(error) }
            try importer.addEntry(path, object, UInt64(content.count))
        }
        return try importer.finish()
    }
}
