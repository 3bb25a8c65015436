internal import Glibc
internal import Releases

/// A way through the tree of an archive, as through a site's folder: with what links lead to, but in no circles.
struct ArchiveTreeWalker {
    /// A part of the way: from this directory down to that one.
    private struct DirectoryChain {
        let top: [UInt8]
        let bottom: ArraySlice<UInt8>

        /// Whether it leads through a directory.
        func contains(_ directory: [UInt8]) -> Bool {
            guard directory.count >= top.count, bottom.starts(with: directory) else { return false }
            return directory.isEmpty || directory.count == bottom.count
                || bottom[bottom.startIndex + directory.count] == UInt8(ascii: "/")
        }
    }

    private let tree: ArchiveTree
    private let followsLinks: Bool
    private var visitedCount = 0
    /// How many links to directories were followed.
    private var directoryLinkCount = 0
    /// What the site does without.
    private(set) var skippedFiles = SkipSummary()

    /// Links may lead to links, and each level doubles the site.
    private static let maxVisitedEntries = 2 * Manifest.maximumEntries
    private static let maxDirectoryLinks = 10_000

    init(_ tree: ArchiveTree, followsLinks: Bool) {
        self.tree = tree
        self.followsLinks = followsLinks
    }

    /// Hands over each file with its path.
    mutating func forEachFile(_ body: (StoredFile, String) throws(ImportError) -> Void) throws(ImportError) {
        try visit([], as: [], [], body)
    }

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
                    skip(sitePath, .leadsToTooMany)
                    continue
                }
                // A directory that was packed earlier, or an odd archive: what is in it has these paths already.
                guard tree.range(below: path).isEmpty else {
                    skip(sitePath, .leadsNowhere(EEXIST))
                    continue
                }
                let slash = path.lastIndex(of: UInt8(ascii: "/")) ?? path.startIndex
                let ancestors = ancestors + [DirectoryChain(top: directory, bottom: path[..<slash])]
                switch tree.target(of: link, at: path) {
                case .file(let file): try body(file, String(decoding: sitePath, as: UTF8.self))
                case .skipped(let reason): skip(sitePath, reason)
                case .directory(let target) where ancestors.contains { $0.contains(target) }:
                    skip(sitePath, .leadsInCircles)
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
