internal import CLinux
internal import Glibc

/// A folder whose files go to somebody who may not open them: they are handed over open, one by one.
///
/// Which files those are, and what a link in the folder stands for, is decided as for the site's own directory.
public struct SiteFolder: ~Copyable {
    /// What is handed over.
    public enum Item: Sendable {
        /// A file at this path of the site. It can be read by the descriptor until the call returns.
        case file(Int32, path: String)
        /// Something that the site does without.
        case skipped(SkippedFile)
        /// Forget all that has come: it begins anew, because with what the links lead to the site would be too large.
        case restart
    }

    private let path: String
    private let root: OwnedFile

    /// Opens the folder.
    public init(at path: String) throws(ImportError) {
        // First what may fail: Swift 6.2 can't give up a value that is half made.
        root = try SiteImporter.openDirectory(path)
        self.path = path
    }

    /// The folder itself, open for as long as this value lives.
    public var descriptor: Int32 { root.fd }

    /// Whether there is a first page at its top.
    public var hasIndexPage: Bool {
        SiteImporter.indexPageNames.contains { faccessat(root.fd, $0, F_OK, 0) == 0 }
    }

    /// Hands over all of it. The answer no to an item ends it with ``ImportError/stopped``.
    public borrowing func enumerateItems(using handler: @escaping (Item) -> Bool) throws(ImportError) {
        let delegate = ItemForwarder(siteName: path, handler: handler)
        var walker = SiteWalker(path, served: ServedPaths(of: nil), root: root, delegate: delegate)
        try walker.walk(root)
        guard walker.delegate.shouldContinue else { throw .cancelled }
    }
}

/// Counts what it hands over, for too much is to be noticed here: only the walk can do without its links.
private struct ItemForwarder: SiteWalkerDelegate {
    let siteName: String
    let handler: (SiteFolder.Item) -> Bool
    private var manifestBuilder = ManifestBuilder()
    private(set) var shouldContinue = true

    init(siteName: String, handler: @escaping (SiteFolder.Item) -> Bool) {
        self.siteName = siteName
        self.handler = handler
    }

    mutating func processFile(_ file: borrowing OwnedFile, at path: String) throws(ImportError) {
        guard shouldContinue else { throw .cancelled }
        guard case .success(let status) = file.status() else { return }
        do throws(ManifestError) {
            let dummyID = ObjectID(Digest256(words: (0, 0, 0, 0)))
            try manifestBuilder.append(Manifest.Entry(path: path, object: dummyID, size: UInt64(status.st_size)))
        } catch {
            throw error.reason == .tooManyEntries ? .tooManyFiles(directory: siteName) : .manifest(error)
        }
        shouldContinue = handler(.file(file.fd, path: path))
        if !shouldContinue { throw .cancelled }
    }

    mutating func recordSkipped(_ file: SkippedFile) { shouldContinue = shouldContinue && handler(.skipped(file)) }

    mutating func reset() {
        manifestBuilder = ManifestBuilder()
        shouldContinue = shouldContinue && handler(.restart)
    }
}
