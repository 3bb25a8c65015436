/// One immutable version of a site: a map from paths to content hashes.
///
/// The encoding is human-readable and canonical, so the same entries always produce the same bytes:
/// ```
/// bramble-manifest 1 entries 2
/// 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08 4 css/site.css
/// 2c26b46b68ffc68ff99b453c1d30413413422d706483bfa0f98a5e886266e7ae 3 index.html
/// ```
/// In memory, a manifest is little more than this text, about 110 bytes per file. That matters because a site may have
/// 100,000 files and the daemon's heap stays resident.
public struct Manifest: Sendable, Equatable {
    /// One file of the site.
    public struct Entry: Sendable, Equatable {
        /// The path relative to the root of the site: `css/site.css`, without a leading slash.
        public let path: String
        /// The hash of the file's content.
        public let object: ObjectID
        /// The size of the file's content in bytes.
        public let size: UInt64

        /// Creates an entry for the file at `path`.
        public init(path: String, object: ObjectID, size: UInt64) {
            self.path = path
            self.object = object
            self.size = size
        }

        /// Whether both entries have the same path and content. Paths are compared bytewise, because `String` equality
        /// ignores Unicode normalization.
        public static func == (left: Entry, right: Entry) -> Bool {
            left.object == right.object && left.size == right.size && left.path.utf8.elementsEqual(right.path.utf8)
        }
    }

    /// The maximum number of entries in a release.
    public static let maximumEntries = 100_000
    /// The maximum path length in UTF-8 bytes.
    public static let maximumPathBytes = 1024
    /// The maximum size of an encoded manifest in bytes.
    public static let maximumEncodedBytes = 32 << 20

    /// All entries of the release, sorted bytewise by path. Paths are unique.
    public let entries: Entries
    /// The site's own files: all entries except the ``CompressedVariants``.
    public let files: Entries
    /// The release's ID: the SHA-256 of ``encoded``.
    public let id: ReleaseID
    /// The sum of the sizes of the site's own files in bytes, saturated to 64 bits.
    public let totalSize: UInt64

    /// Creates a manifest from entries in any order. Use ``ManifestBuilder`` to add many files incrementally.
    public init(entries: some Sequence<Entry>) throws(ManifestError) {
        var builder = ManifestBuilder()
        for entry in entries.sorted(by: { $0.path.utf8.lexicographicallyPrecedes($1.path.utf8) }) {
            try builder.append(entry)
        }
        self = try builder.finish()
    }

    /// Decodes a manifest. Only the canonical form that ``encoded`` produces is accepted.
    public init(decoding text: [UInt8]) throws(ManifestError) {
        var decoder = ManifestDecoder(text)
        self.init(try decoder.decodeEntries())
    }

    init(_ entries: Entries) {
        self.entries = entries
        id = ReleaseID(Digest256(hashing: entries.text))
        files = entries.excluding(CompressedVariants.entryRange(in: entries))
        totalSize = files.totalSize
    }

    /// The canonical encoding, which is stored, sent and hashed.
    public var encoded: [UInt8] { entries.text }

    /// Whether the site has a top-level index page.
    public var hasIndexPage: Bool { SiteImporter.indexPageNames.contains { files[$0] != nil } }

    /// Returns a manifest of the entries, including compressed variants, whose paths satisfy `isIncluded`.
    public func filter(_ isIncluded: (String) -> Bool) throws(ManifestError) -> Manifest {
        var builder = ManifestBuilder()
        for entry in entries where isIncluded(entry.path) { try builder.append(entry) }
        return try builder.finish()
    }

    /// Whether both have the same files.
    public static func == (left: Manifest, right: Manifest) -> Bool { left.encoded == right.encoded }
}

extension Manifest {
    /// Returns the reason why `path` is not a valid entry path, or nil if it is valid.
    static func validationError(forPath path: String) -> ManifestError.Reason? {
        var path = path
        return path.withUTF8 { validationError(forPath: $0) }
    }

    static func validationError(forPath bytes: UnsafeBufferPointer<UInt8>) -> ManifestError.Reason? {
        if bytes.count > maximumPathBytes { return .pathTooLong }
        if bytes.first == UInt8(ascii: "/") { return .absolutePath }
        if bytes.contains(0) { return .nulByte }
        var start = 0
        for end in 0...bytes.count where end == bytes.count || bytes[end] == UInt8(ascii: "/") {
            if start == end { return .emptyComponent }
            if end - start <= 2, bytes[start..<end].allSatisfy({ $0 == UInt8(ascii: ".") }) { return .dotComponent }
            start = end + 1
        }
        return nil
    }
}
