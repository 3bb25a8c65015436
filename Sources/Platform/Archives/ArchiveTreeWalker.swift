internal import Glibc
internal import Releases

/// Walks an archive's tree like a site folder, following symbolic links and skipping cycles.
struct ArchiveTreeWalker {
    /// A chain of ancestor directories, from `top` down to `bottom`, for detecting link cycles.
    private struct DirectoryChain {
        let top: [UInt8]
        let bottom: ArraySlice<UInt8>

        /// Whether `directory` is one of the chain's directories.
        func contains(_ directory: [UInt8]) -> Bool {
            guard directory.count >= top.count, bottom.starts(with: directory) else { return false }
            return directory.isEmpty || directory.count == bottom.count
                || bottom[bottom.startIndex + directory.count] == UInt8(ascii: "/")
        }
    }

    private let tree: ArchiveTree
    private let followsLinks: Bool
    private var visitedCount = 0
    /// The number of links to directories followed so far.
    private var directoryLinkCount = 0
    private(set) var skippedFiles = SkipSummary()

    /// These limits are needed because each level of nested links can double the site.
    private static let maxVisitedEntries = 2 * Manifest.maximumEntries
    private static let maxDirectoryLinks = 10_000

    init(_ tree: ArchiveTree, followsLinks: Bool) {
        self.tree = tree
        self.followsLinks = followsLinks
    }

    /// Calls `body` with each file and its site path.
    mutating func forEachFile(_ body: (StoredFile, String) throws(ImportError) -> Void) throws(ImportError) {
        try visit([], as: [], [], body)
    }

    /// Calls `body` for all files below `directory`, which appears in the site at `sitePrefix`. Recurses for each link
    /// to a directory.
    private mutating func visit(
        _ directory: [UInt8], as sitePrefix: [UInt8], _ ancestors: [DirectoryChain],
        _ body: (StoredFile, String) throws(ImportError) -> Void
    ) throws(ImportError) {
        for index in tree.range(below: directory) {
            visitedCount += 1
            guard visitedCount <= Self.maxVisitedEntries else { throw .tooManyFiles(directory: "the archive") }
            let (path, item) = tree.entries[index]
            let sitePath = sitePrefix + path.dropFirst(directory.isEmpty ? 0 : directory.count + 1)
            guard sitePath.count <= Manifest.maximumPathBytes else {
                skip(sitePath.prefix(Manifest.maximumPathBytes), .pathTooLong)
                continue
            }
            switch item {
            case .file(let file): try body(file, String(decoding: sitePath, as: UTF8.self))
            case .symlink(let link):
                guard followsLinks else {
                    skip(sitePath, .symlinkExceedsLimits)
                    continue
                }
                // The archive also has entries below the link's path, and those take precedence.
                guard tree.range(below: path).isEmpty else {
                    skip(sitePath, .brokenSymlink(EEXIST))
                    continue
                }
                let slash = path.lastIndex(of: UInt8(ascii: "/")) ?? path.startIndex
                let ancestors = ancestors + [DirectoryChain(top: directory, bottom: path[..<slash])]
                switch tree.target(of: link, at: path) {
                case .file(let file): try body(file, String(decoding: sitePath, as: UTF8.self))
                case .skipped(let reason): skip(sitePath, reason)
                case .directory(let target) where ancestors.contains { $0.contains(target) }:
                    skip(sitePath, .symlinkCycle)
                case .directory(let target):
                    directoryLinkCount += 1
                    guard directoryLinkCount <= Self.maxDirectoryLinks else {
                        throw .tooManyFiles(directory: "the archive")
                    }
                    try visit(target, as: sitePath + [UInt8(ascii: "/")], ancestors, body)
                }
            }
        }
    }

    private mutating func skip(_ path: some Sequence<UInt8>, _ reason: SkippedFile.Reason) {
        skippedFiles.add(SkippedFile(path: String(decoding: Array(path), as: UTF8.self), reason: reason))
    }
}
