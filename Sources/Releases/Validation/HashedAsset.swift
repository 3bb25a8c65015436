/// The part of an asset's path that stays the same when a site generator puts a new content hash into it.
struct HashedAsset: Hashable {
    private static let minHashLength = 8
    private static let chunkTypes: Set<Substring> = ["js", "mjs", "css", "map", "json", "wasm"]

    private let stem: [Substring]
    private let type: Substring

    /// Whether bundlers split this type into chunks, whose names and number change between builds.
    private var isChunk: Bool { Self.chunkTypes.contains(type) }

    /// Returns nil for a page, and for a path without room for a hash.
    private init?(_ path: String) {
        let parts = path.dropLast(path.hasSuffix(".gz") || path.hasSuffix(".br") ? 3 : 0).split(separator: "/")
        guard let file = parts.last, let dot = file.lastIndex(of: ".") else { return nil }
        let (folders, name) = (Array(parts.dropLast()), file[..<dot])
        type = file[dot...].dropFirst()
        if Self.chunkTypes.contains(type) {
            guard (folders + [name]).contains(where: { $0.count >= Self.minHashLength }) else { return nil }
            stem = Array(folders.prefix(1))
        } else {
            let word = name.prefix { $0 != "." && $0 != "-" }
            guard !type.hasPrefix("htm"), name.count - word.count > Self.minHashLength else { return nil }
            stem = folders + [word]
        }
    }

    /// Whether each file of `live` that `upload` lacks is an asset that it has under a new name.
    static func explainsRemovals(from live: Manifest, by upload: Manifest) -> Bool {
        var added: [HashedAsset: Int] = [:]
        for file in upload.files where live.files[file.path] == nil {
            if let asset = HashedAsset(file.path) { added[asset, default: 0] += 1 }
        }
        for file in live.files where upload.files[file.path] == nil {
            guard let asset = HashedAsset(file.path), let count = added[asset], count > 0 else { return false }
            if !asset.isChunk { added[asset] = count - 1 }
        }
        return true
    }
}
