/// A dry run of importing a directory, which reads no file content and writes nothing.
public struct SiteScan: Sendable, Equatable {
    /// The number of files that the site would have.
    public let fileCount: Int
    /// Whether the site has a top-level index page.
    public let hasIndexPage: Bool
    /// The files that would be skipped.
    public let skippedFiles: SkipSummary
    /// A hash of all files' paths, sizes and timestamps, so that scans differ when the directory has changed.
    private let fingerprint: Digest256

    /// Scans a directory, throwing the directory-related errors that an import would throw. `store` is the path of the
    /// store whose active release is being served.
    public init(of directory: String, servedFrom store: String? = nil) throws(ImportError) {
        let root = try SiteImporter.openDirectory(directory)
        let served = ServedPaths(of: store.flatMap { ObjectStore(existing: $0) })
        var walker = SiteWalker(directory, served: served, root: root, delegate: FileScanner(siteName: directory))
        try walker.walk(root)
        fileCount = walker.delegate.fileCount
        hasIndexPage = walker.delegate.hasIndexPage
        skippedFiles = walker.skippedFiles
        fingerprint = walker.delegate.fingerprint.finish()
    }
}

/// Counts and fingerprints a site's files without reading them.
private struct FileScanner: SiteWalkerDelegate {
    let siteName: String
    var fileCount = 0
    var hasIndexPage = false
    var fingerprint = StreamingHash()

    mutating func reset() { self = FileScanner(siteName: siteName) }

    mutating func processFile(_ file: borrowing OwnedFile, at path: String) throws(ImportError) {
        guard fileCount < Manifest.maximumEntries else { throw .tooManyFiles(directory: siteName) }
        fileCount += 1
        if SiteImporter.indexPageNames.contains(path) { hasIndexPage = true }
        guard let status = try? file.status() else { return }
        withUnsafeBytes(of: FileStamp(status)) { fingerprint.update($0) }
        Array((path + "\n").utf8).withUnsafeBytes { fingerprint.update($0) }
    }
}
