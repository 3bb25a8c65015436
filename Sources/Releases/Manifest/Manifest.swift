/// One immutable version of a site: which path has which content.
///
/// The encoding is text for people and programs, and the same entries always give the same bytes:
/// ```
/// bramble-manifest 1 entries 2
/// 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08 4 css/site.css
/// 2c26b46b68ffc68ff99b453c1d30413413422d706483bfa0f98a5e886266e7ae 3 index.html
/// ```
/// This text is nearly all that a manifest holds, some 110 bytes a file: a site may have a hundred thousand, and a node's
/// memory is locked.
public struct Manifest: Sendable, Equatable {
    /// One file of the site.
    public struct Entry: Sendable, Equatable {
        /// The path relative to the root of the site: `css/site.css`, without a leading slash.
        public let path: String
        /// The name of the file's content.
        public let object: ObjectID
        /// The size of the file's content in bytes.
        public let size: UInt64

        /// The file at `path` with the content `object` of `size` bytes.
        public init(path: String, object: ObjectID, size: UInt64) {
            self.path = path
            self.object = object
            self.size = size
        }

        /// Whether both have the same path and the same content. Paths are compared by their bytes: String equality
        /// would take é for e + accent.
        public static func == (left: Entry, right: Entry) -> Bool {
            left.object == right.object && left.size == right.size && left.path.utf8.elementsEqual(right.path.utf8)
        }
    }

    /// The most files a release may have.
    public static let maximumEntries = 100_000
    /// The longest path, in bytes of UTF-8.
    public static let maximumPathBytes = 1024
    /// The longest encoded manifest, in bytes.
    public static let maximumEncodedBytes = 32 << 20

    /// All that belongs to the release, in the order of the bytes of the paths; each path once.
    public let entries: Entries
    /// The site's own files: all entries but the ``CompressedVariants`` of files.
    public let files: Entries
    /// The release's name: the SHA-256 of ``encoded``.
    public let id: ReleaseID
    /// The sum of the sizes of the site's own files in bytes, saturated to 64 bits.
    public let totalSize: UInt64

    /// A release of these files, in any order. For many files that come one by one there is ``ManifestBuilder``.
    public init(entries: some Sequence<Entry>) throws(ManifestError) {
        var builder = ManifestBuilder()
        for entry in entries.sorted(by: { $0.path.utf8.lexicographicallyPrecedes($1.path.utf8) }) {
            try builder.append(entry)
        }
        self = try builder.finish()
    }

    /// Reads what ``encoded`` gives, and nothing else: each manifest has one encoding.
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

    /// The manifest's bytes: what is stored, sent and hashed.
    public var encoded: [UInt8] { entries.text }

    /// Whether both have the same files.
    public static func == (left: Manifest, right: Manifest) -> Bool { left.encoded == right.encoded }
}

extension Manifest {
    /// Why `path` can't be the path of an entry; nil if it can.
    static func validationError(forPath path: String) -> ManifestError.Reason? {
        let bytes = path.utf8
        if bytes.count > maximumPathBytes { return .pathTooLong }
        if bytes.first == UInt8(ascii: "/") { return .absolutePath }
        if bytes.contains(0) { return .nulByte }
        for component in bytes.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false) {
            if component.isEmpty { return .emptyComponent }
            if component.elementsEqual(".".utf8) || component.elementsEqual("..".utf8) { return .dotComponent }
        }
        return nil
    }
}
