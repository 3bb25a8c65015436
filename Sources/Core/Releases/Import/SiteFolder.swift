internal import CLinux
internal import Glibc
internal import SystemPackage

/// A site folder whose files are passed as open descriptors to a receiver that may lack permission to open them.
///
/// Files are selected and symbolic links resolved by the same rules as in ``SiteImporter``.
public struct SiteFolder: ~Copyable {
    /// An event of the folder's enumeration.
    public enum Item: Sendable {
        /// A file at this site path. The descriptor is valid only until the handler returns.
        case file(Int32, path: String)
        /// A file that is not part of the site.
        case skipped(SkippedFile)
        /// Discard all earlier items: the walk restarts without symbolic links, because they made the site too large.
        case restart
    }

    private let path: String
    private let root: OwnedFile

    /// Opens the folder.
    public init(at path: String) throws(ImportError) {
        // Throw before initializing anything: Swift 6.2 can't destroy a partly initialized noncopyable value.
        root = try SiteImporter.openDirectory(path)
        self.path = path
    }

    /// The folder's descriptor, which stays open while this value lives.
    public var descriptor: Int32 { root.fd }

    /// Whether the folder has a top-level index page.
    public var hasIndexPage: Bool {
        SiteImporter.indexPageNames.contains { faccessat(root.fd, $0, F_OK, 0) == 0 }
    }

    /// Passes every item to `handler`. Throws ``ImportError/cancelled`` if the handler returns false.
    public borrowing func enumerateItems(using handler: @escaping (Item) -> Bool) throws(ImportError) {
        let delegate = ItemForwarder(siteName: path, handler: handler)
        var walker = SiteWalker(path, served: ServedPaths(of: nil), root: root, delegate: delegate)
        try walker.walk(root)
        guard walker.delegate.shouldContinue else { throw .cancelled }
    }
}

/// Forwards files to a handler. It also enforces the manifest limits, because only the walker can retry without
/// symbolic links.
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
        guard let status = try? file.status() else { return }
        do throws(ManifestError) {
            let dummyID = ObjectID(Digest256(words: (0, 0, 0, 0)))
            try manifestBuilder.append(Manifest.Entry(path: path, object: dummyID, size: UInt64(status.size)))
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
