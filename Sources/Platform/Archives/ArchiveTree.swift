internal import Glibc
internal import Releases

/// The files and symbolic links of an archive, sorted for path lookup and link resolution.
struct ArchiveTree {
    /// The entries, sorted bytewise by path. Paths are unique.
    let entries: [(path: [UInt8], item: ArchiveCatalog.Item)]

    /// The result of resolving a symbolic link.
    enum Target {
        case file(StoredFile)
        case directory([UInt8])
        case skipped(SkippedFile.Reason)
    }

    private static let slash = UInt8(ascii: "/")
    /// The limits on link chains and target length are the same as in Linux.
    private static let maxLinkDepth = 40
    private static let maxLinkLength = 4096

    /// Resolves the link at `path`, following further links as needed. Resolution never leaves the archive.
    func target(of link: [UInt8], at path: [UInt8]) -> Target {
        var resolved = Self.components(path).dropLast().map { $0 }
        var unresolved = Array(Self.components(link).reversed())
        var (link, depth) = (link, 0)
        while true {
            guard link.first != Self.slash else { return .skipped(.symlinkOutsideSite) }
            guard !link.isEmpty, link.count <= Self.maxLinkLength else { return .skipped(.brokenSymlink(ENAMETOOLONG)) }
            var nextLink: [UInt8]?
            while nextLink == nil, let part = unresolved.popLast() {
                if part.elementsEqual(".".utf8) { continue }
                if part.elementsEqual("..".utf8) {
                    guard resolved.popLast() != nil else { return .skipped(.symlinkOutsideSite) }
                    continue
                }
                if part.first == UInt8(ascii: "."), !part.elementsEqual(".well-known".utf8) {
                    return .skipped(.symlinkToHidden)
                }
                resolved.append(part)
                if case .symlink(let target) = self[Self.joined(resolved)] { nextLink = target }
            }
            guard let nextLink else { break }
            depth += 1
            guard depth < Self.maxLinkDepth else { return .skipped(.brokenSymlink(ELOOP)) }
            resolved.removeLast()
            unresolved += Self.components(nextLink).reversed()
            link = nextLink
        }
        let targetPath = Self.joined(resolved)
        if case .file(let file) = self[targetPath] { return .file(file) }
        return range(below: targetPath).isEmpty ? .skipped(.brokenSymlink(ENOENT)) : .directory(targetPath)
    }

    subscript(path: [UInt8]) -> ArchiveCatalog.Item? {
        let index = lowerBound(of: path)
        return index < entries.count && entries[index].path == path ? entries[index].item : nil
    }

    /// Returns the indices of all entries below a directory, recursively. The root's path is empty.
    func range(below directory: [UInt8]) -> Range<Int> {
        guard !directory.isEmpty else { return entries.indices }
        return lowerBound(of: directory + [Self.slash])..<lowerBound(of: directory + [Self.slash + 1])
    }

    /// Returns the index of the first entry that doesn't sort before `path`.
    private func lowerBound(of path: [UInt8]) -> Int {
        var (low, high) = (0, entries.count)
        while low < high {
            let middle = (low + high) / 2
            if entries[middle].path.lexicographicallyPrecedes(path) { low = middle + 1 } else { high = middle }
        }
        return low
    }

    private static func components(_ path: [UInt8]) -> [ArraySlice<UInt8>] { path.split(separator: slash) }

    private static func joined(_ parts: [ArraySlice<UInt8>]) -> [UInt8] { Array(parts.joined(separator: [slash])) }
}
