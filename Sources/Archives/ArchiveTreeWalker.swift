internal import Glibc
internal import Releases

/// A way through the tree of an archive, as through a site's folder: with what links lead to, but in no circles.
struct TreeWalk {
    /// A part of the way: from this directory down to that one.
    private struct Stretch {
        let top: [UInt8]
        let bottom: ArraySlice<UInt8>

        /// Whether it leads through a directory.
        func passes(_ directory: [UInt8]) -> Bool {
            guard directory.count >= top.count, bottom.starts(with: directory) else { return false }
            return directory.isEmpty || directory.count == bottom.count
                || bottom[bottom.startIndex + directory.count] == UInt8(ascii: "/")
        }
    }

    private let tree: ArchiveTree
    private let followsLinks: Bool
    private var visited = 0
    /// How many links to directories were followed.
    private var followed = 0
    /// What the site does without.
    private(set) var leftOut = LeftOut()

    /// Links may lead to links, and each level doubles the site.
    private static let mostVisited = 2 * Manifest.maximumEntries
    private static let mostFollowed = 10_000

    init(_ tree: ArchiveTree, followsLinks: Bool) {
        self.tree = tree
        self.followsLinks = followsLinks
    }

    /// Hands over each file with its path.
    mutating func run(_ take: (StoredFile, String) throws(ImportError) -> Void) throws(ImportError) {
        try visit([], as: [], [], take)
    }

    private mutating func visit(
        _ directory: [UInt8], as shown: [UInt8], _ trail: [Stretch],
        _ take: (StoredFile, String) throws(ImportError) -> Void
    ) throws(ImportError) {
        for index in tree.range(below: directory) {
            visited += 1
            guard visited <= Self.mostVisited else { throw .tooManyFiles(directory: "the archive") }
            let (path, item) = tree.entries[index]
            let place = shown + path.dropFirst(directory.isEmpty ? 0 : directory.count + 1)
            guard place.count <= Manifest.maximumPathBytes else {
                leaveOut(place.prefix(Manifest.maximumPathBytes), .pathTooLong)
                continue
            }
            switch item {
            case .file(let file): try take(file, String(decoding: place, as: UTF8.self))
            case .link(let link):
                guard followsLinks else {
                    leaveOut(place, .leadsToTooMany)
                    continue
                }
                // A directory that was packed earlier, or an odd archive: what is in it has these paths already.
                guard tree.range(below: path).isEmpty else {
                    leaveOut(place, .leadsNowhere(EEXIST))
                    continue
                }
                let slash = path.lastIndex(of: UInt8(ascii: "/")) ?? path.startIndex
                let trail = trail + [Stretch(top: directory, bottom: path[..<slash])]
                switch tree.target(of: link, at: path) {
                case .file(let file): try take(file, String(decoding: place, as: UTF8.self))
                case .leftOut(let reason): leaveOut(place, reason)
                case .directory(let target) where trail.contains { $0.passes(target) }: leaveOut(place, .leadsInCircles)
                case .directory(let target):
                    followed += 1
                    guard followed <= Self.mostFollowed else { throw .tooManyFiles(directory: "the archive") }
                    try visit(target, as: place + [UInt8(ascii: "/")], trail, take)
                }
            }
        }
    }

    private mutating func leaveOut(_ path: some Sequence<UInt8>, _ reason: SkippedFile.Reason) {
        leftOut.add(SkippedFile(path: String(decoding: Array(path), as: UTF8.self), reason: reason))
    }
}
