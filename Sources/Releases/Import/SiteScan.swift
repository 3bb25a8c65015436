internal import Glibc

/// What a publication of a directory would find, without reading a file's content or writing anything.
public struct SiteSurvey: Sendable, Equatable {
    /// How many files the site would have.
    public let files: Int
    /// Whether one of them is the site's first page.
    public let hasIndexPage: Bool
    /// What would be left out.
    public let leftOut: LeftOut
    /// Stands for all files with their paths, sizes and times: another one, another state of the directory.
    private let state: Digest256

    /// Looks at a directory. It throws what a publication would throw, as far as that depends on the directory. `store` is the
    /// directory of the store whose active release people read now.
    public init(of directory: String, servedFrom store: String? = nil) throws(ImportError) {
        let root = try SiteImporter.open(directory)
        let served = ServedPaths(of: store.flatMap { ObjectStore(existing: $0) })
        var tree = SiteTree(directory, served: served, root: root, reader: FileSurvey(site: directory))
        try tree.walk(root)
        files = tree.reader.files
        hasIndexPage = tree.reader.hasIndexPage
        leftOut = tree.leftOut
        state = tree.reader.state.finish()
    }
}

/// Looks at the files of a site.
private struct FileSurvey: SiteReader {
    let site: String
    var files = 0
    var hasIndexPage = false
    var state = StreamingHash()

    mutating func startAgain() { self = FileSurvey(site: site) }

    mutating func take(_ file: borrowing OwnedFile, at path: String) throws(ImportError) {
        guard files < Manifest.maximumEntries else { throw .tooManyFiles(directory: site) }
        files += 1
        if SiteImporter.firstPages.contains(path) { hasIndexPage = true }
        guard case .success(let status) = file.status() else { return }
        withUnsafeBytes(of: FileStamp(status)) { state.update($0) }
        Array((path + "\n").utf8).withUnsafeBytes { state.update($0) }
    }
}
