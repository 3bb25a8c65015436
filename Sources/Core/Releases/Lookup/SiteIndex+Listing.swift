/// A file or subfolder in a directory listing of a site.
public struct SiteFolderEntry: Hashable, Sendable {
    /// The entry's name, without a slash.
    public let name: String
    /// The size in bytes; nil for a folder.
    public let size: UInt64?
}

extension SiteIndex {
    /// Lists up to `limit` entries of the folder at `path`, sorted by name.
    ///
    /// `path` must start and end with a slash. Names that start with an underscore or a dot are internal and omitted.
    public func children(of path: String, atMost limit: Int) -> [SiteFolderEntry] {
        let prefix = Array(path.utf8.dropFirst())
        var children: [SiteFolderEntry] = []
        var position = partitionPoint(of: files.count) { Array(files[$0].path.utf8).lexicographicallyPrecedes(prefix) }
        var remainingSteps = 2 * limit + 100
        while position < files.count, children.count < limit, remainingSteps > 0 {
            remainingSteps -= 1
            let file = files[position]
            let bytes = Array(file.path.utf8)
            guard bytes.starts(with: prefix) else { break }
            let rest = bytes[prefix.count...]
            let end = rest.firstIndex(of: UInt8(ascii: "/"))
            let name = String(decoding: rest[..<(end ?? rest.endIndex)], as: UTF8.self)
            if !name.hasPrefix("."), !name.hasPrefix("_") {
                children.append(SiteFolderEntry(name: name, size: end == nil ? file.size : nil))
            }
            guard let end else {
                position += 1
                continue
            }
            // Skip the rest of this subfolder by seeking to its name plus "0", the byte after "/".
            let next = prefix + rest[..<end] + [UInt8(ascii: "/") + 1]
            position = partitionPoint(of: files.count) { Array(files[$0].path.utf8).lexicographicallyPrecedes(next) }
        }
        return children
    }
}
