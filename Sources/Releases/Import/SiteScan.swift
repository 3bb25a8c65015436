internal import Glibc

/// What a publication of a directory would find, without reading a file's content or writing anything.
public struct SiteScan: Sendable, Equatable {
    /// How many files the site would have.
    public let fileCount: Int
    /// Whether one of them is the site's first page.
    public let hasIndexPage: Bool
    /// What would be left out.
    public let skippedFiles: SkipSummary
    /// Stands for all files with their paths, sizes and times: another one, another state of the directory.
    private let fingerprint: Digest256

    /// Looks at a directory. It throws what a publication would throw, as far as that depends on the directory. `store` is the
    /// directory of the store whose active release people read now.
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

/// Looks at the files of a site.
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
        guard case .success(let status) = file.status() else { return }
        withUnsafeBytes(of: FileStamp(status)) { fingerprint.update($0) }
        Array((path + "\n").utf8).withUnsafeBytes { fingerprint.update($0) }
    }
}
