/// The part of an asset's path that stays the same when a site generator puts a new content hash into it.
struct HashedAsset: Hashable {
    private static let minHashLength = 8
    private static let chunkTypes: Set<Substring> = ["js", "mjs", "css", "map", "json", "wasm"]

    private let stem: [Substring]
    private let type: Substring

    /// Whether bundlers split this type into chunks, whose names and number change between builds.
    private var isChunk: Bool { Self.chunkTypes.contains(type) }

    /// Returns nil for a page, and for a path without a hash.
    private init?(_ path: String) {
        let parts = path.dropLast(path.hasSuffix(".gz") || path.hasSuffix(".br") ? 3 : 0).split(separator: "/")
        guard let file = parts.last, let dot = file.lastIndex(of: ".") else { return nil }
        let (folders, name) = (Array(parts.dropLast()), file[..<dot])
        type = file[dot...].dropFirst()
        if Self.chunkTypes.contains(type) {
            let words = folders + name.split(separator: ".")
            guard words.contains(where: { Self.removingHash(from: $0) != nil }) else { return nil }
            stem = Array(folders.prefix(1))
        } else {
            guard !type.hasPrefix("htm"), let rest = Self.removingHash(from: name), !rest.isEmpty else { return nil }
            stem = folders + [rest]
        }
    }

    /// Returns nil unless `name` ends in a hash, which may contain hyphens itself.
    private static func removingHash(from name: Substring) -> Substring? {
        guard name.count >= minHashLength else { return nil }
        let separator = name.dropLast(minHashLength).lastIndex { $0 == "." || $0 == "-" }
        let start = separator.map { name.index(after: $0) } ?? name.startIndex
        return isHash(name[start...]) ? name[..<start] : nil
    }

    /// Tells hexadecimal and base64 digests from words, dates and counters. A missed hash only costs a question.
    private static func isHash(_ text: Substring) -> Bool {
        let pairs = zip(text, text.dropFirst())
        if text.allSatisfy({ $0.isHexDigit && !$0.isUppercase }) {
            return pairs.dropLast().contains { $0.isNumber && $1.isLetter }
        }
        let transitions = pairs.count {
            ($0.isNumber && $1.isLetter) || ($0.isLetter && $1.isNumber) || ($0.isLowercase && $1.isUppercase)
        }
        let numbers = text.split { !$0.isNumber }
        return transitions * 4 >= text.count && numbers.allSatisfy { $0.count < 4 }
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
