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
        case leftOut(SkippedFile)
        /// Forget all that has come: it begins anew, because with what the links lead to the site would be too large.
        case startAgain
    }

    private let path: String
    private let root: OwnedFile

    /// Opens the folder.
    public init(at path: String) throws(ImportError) {
        // First what may fail: Swift 6.2 can't give up a value that is half made.
        root = try SiteImporter.open(path)
        self.path = path
    }

    /// The folder itself, open for as long as this value lives.
    public var descriptor: Int32 { root.number }

    /// Whether there is a first page at its top.
    public var hasFirstPage: Bool {
        SiteImporter.firstPages.contains { faccessat(root.number, $0, F_OK, 0) == 0 }
    }

    /// Hands over all of it. The answer no to an item ends it with ``ImportError/stopped``.
    public borrowing func handOver(to take: @escaping (Item) -> Bool) throws(ImportError) {
        let reader = Handover(site: path, take: take)
        var tree = SiteTree(path, served: ServedPaths(of: nil), root: root, reader: reader)
        try tree.walk(root)
        guard tree.reader.isTaken else { throw .stopped }
    }
}

/// Counts what it hands over, for too much is to be noticed here: only the walk can do without its links.
private struct Handover: SiteReader {
    let site: String
    let take: (SiteFolder.Item) -> Bool
    private var manifest = ManifestBuilder()
    private(set) var isTaken = true

    init(site: String, take: @escaping (SiteFolder.Item) -> Bool) {
        self.site = site
        self.take = take
    }

    mutating func take(_ file: borrowing OwnedFile, at path: String) throws(ImportError) {
        guard isTaken else { throw .stopped }
        guard case .success(let status) = file.status() else { return }
        do throws(ManifestError) {
            let nothing = ObjectID(Digest256(words: (0, 0, 0, 0)))
            try manifest.append(Manifest.Entry(path: path, object: nothing, size: UInt64(status.st_size)))
        } catch {
            throw error.reason == .tooManyEntries ? .tooManyFiles(directory: site) : .manifest(error)
        }
        isTaken = take(.file(file.number, path: path))
        if !isTaken { throw .stopped }
    }

    mutating func leaveOut(_ file: SkippedFile) { isTaken = isTaken && take(.leftOut(file)) }

    mutating func startAgain() {
        manifest = ManifestBuilder()
        isTaken = isTaken && take(.startAgain)
    }
}
