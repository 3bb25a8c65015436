/// The compressed versions of a file, which are made when a site is published.
///
/// All versions of a file are one object, for a card writes one file faster than three. It belongs to the release as if the site
/// had a file `.bramble/versions/PATH`, so every node gets it with everything else, and no site has a file of this name.
/// ```
/// "brv1"   length of brotli (4)   length of zstd (4)   length of gzip (4)   the three, one after the other
/// ```
/// The length ``sidecar`` says that the site itself has this version, as `app.js.br` beside `app.js`.
public struct CompressedVariants: Hashable, Sendable {
    /// A way to compress.
    public enum Coding: Int, CaseIterable, Sendable {
        case brotli
        case zstd
        case gzip

        /// What follows a file's name if a site has this version of it itself.
        public var sidecarExtension: String {
            switch self {
            case .brotli: ".br"
            case .zstd: ".zst"
            case .gzip: ".gz"
            }
        }
    }

    /// Where a version is.
    public enum Location: Hashable, Sendable {
        /// In these bytes of the object.
        case packed(Range<UInt64>)
        /// In the site's own file with the coding's ending.
        case sidecar
    }

    /// The length of each version, in the order of the codings; 0 for none.
    let lengths: [UInt32]

    static let sidecarMarker = UInt32.max
    static let magic = Array("brv1".utf8)
    /// How long the beginning of an object is that says what is in it.
    public static let headerBytes = 16
    private static let folder = ".bramble/versions/"

    init(lengths: [UInt32]) { self.lengths = lengths }

    /// Reads the beginning of an object; nil if that is something else.
    public init?(_ prefix: some Collection<UInt8>, size: UInt64) {
        let bytes = Array(prefix.prefix(Self.headerBytes))
        guard bytes.count == Self.headerBytes, bytes.starts(with: Self.magic) else { return nil }
        lengths = stride(from: 4, to: Self.headerBytes, by: 4).map { start in
            bytes[start..<start + 4].reduce(0) { $0 << 8 | UInt32($1) }
        }
        let packed = lengths.filter { $0 != Self.sidecarMarker }.reduce(UInt64(Self.headerBytes)) { $0 + UInt64($1) }
        guard packed == size else { return nil }
    }

    /// The beginning of the object.
    var header: [UInt8] {
        Self.magic + lengths.flatMap { length in (0..<4).map { UInt8(truncatingIfNeeded: length >> (24 - 8 * $0)) } }
    }

    /// Where the version of this coding is; nil if there is none.
    public subscript(coding: Coding) -> Location? {
        let length = lengths[coding.rawValue]
        if length == Self.sidecarMarker { return .sidecar }
        guard length > 0 else { return nil }
        let before = lengths.prefix(coding.rawValue).filter { $0 != Self.sidecarMarker }
        let start = before.reduce(UInt64(Self.headerBytes)) { $0 + UInt64($1) }
        return .packed(start..<start + UInt64(length))
    }

    /// The path in the manifest for the versions of the file at `path`.
    static func path(for path: String) -> String { folder + path }

    /// The places of all versions among the entries of a release: next to each other.
    static func entryRange(in entries: Manifest.Entries) -> Range<Int> {
        let folder = Array(folder.utf8)[...]
        let start = partitionPoint(of: entries.count) { EscapedPath.precedes(entries.line(at: $0).path, folder) }
        let rest = partitionPoint(of: entries.count - start) { entries.line(at: start + $0).path.starts(with: folder) }
        return start..<start + rest
    }
}

extension Manifest {
    /// The object with the compressed versions of the file at `path`; nil if it has none.
    public func compressedVariants(of path: String) -> Entry? {
        entries.count > files.count ? entries[CompressedVariants.path(for: path)] : nil
    }
}
