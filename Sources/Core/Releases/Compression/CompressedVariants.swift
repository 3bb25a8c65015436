/// The precompressed variants of a file, generated when a site is published.
///
/// All variants of a file share one object, because an SD card writes one file faster than three. The manifest lists it
/// as `.bramble/versions/PATH`, a path that no site can have, so it replicates like any other file.
/// ```
/// "brv1"   length of brotli (4)   length of zstd (4)   length of gzip (4)   the three variants, concatenated
/// ```
/// A length of ``sidecarMarker`` means that the site provides the variant itself, such as `app.js.br` next to `app.js`.
public struct CompressedVariants: Hashable, Sendable {
    /// A content coding (compression format).
    public enum Coding: Int, CaseIterable, Sendable {
        case brotli
        case zstd
        case gzip

        /// The extension of a site's own precompressed file in this coding.
        public var sidecarExtension: String {
            switch self {
            case .brotli: ".br"
            case .zstd: ".zst"
            case .gzip: ".gz"
            }
        }
    }

    /// The location of a variant's bytes.
    public enum Location: Hashable, Sendable {
        /// A byte range of the variants object.
        case packed(Range<UInt64>)
        /// The site's own file with the coding's extension.
        case sidecar
    }

    /// The length of each variant, in the order of ``Coding``; 0 if there is none.
    let lengths: [UInt32]

    /// The length value that marks a variant as a sidecar file.
    static let sidecarMarker = UInt32.max
    static let magic = Array("brv1".utf8)
    /// The size of the object's header.
    public static let headerBytes = 16
    private static let folder = ".bramble/versions/"

    init(lengths: [UInt32]) { self.lengths = lengths }

    /// Parses the header of a variants object of `size` bytes; nil if the header is invalid or doesn't match the size.
    public init?(_ prefix: some Collection<UInt8>, size: UInt64) {
        let bytes = Array(prefix.prefix(Self.headerBytes))
        guard bytes.count == Self.headerBytes, bytes.starts(with: Self.magic) else { return nil }
        lengths = stride(from: 4, to: Self.headerBytes, by: 4).map { start in
            bytes[start..<start + 4].reduce(0) { $0 << 8 | UInt32($1) }
        }
        let expectedSize = lengths.filter { $0 != Self.sidecarMarker }.reduce(UInt64(Self.headerBytes)) {
            $0 + UInt64($1)
        }
        guard expectedSize == size else { return nil }
    }

    /// The encoded header.
    var header: [UInt8] {
        Self.magic + lengths.flatMap { length in (0..<4).map { UInt8(truncatingIfNeeded: length >> (24 - 8 * $0)) } }
    }

    /// The location of the variant for `coding`; nil if there is none.
    public subscript(coding: Coding) -> Location? {
        let length = lengths[coding.rawValue]
        if length == Self.sidecarMarker { return .sidecar }
        guard length > 0 else { return nil }
        let precedingLengths = lengths.prefix(coding.rawValue).filter { $0 != Self.sidecarMarker }
        let start = precedingLengths.reduce(UInt64(Self.headerBytes)) { $0 + UInt64($1) }
        return .packed(start..<start + UInt64(length))
    }

    /// Returns the manifest path for the variants of the file at `path`.
    static func path(for path: String) -> String { folder + path }

    /// Returns the path of the file whose variants are at this manifest path.
    static func filePath(of path: String) -> String {
        String(decoding: path.utf8.dropFirst(folder.utf8.count), as: UTF8.self)
    }

    /// Returns the positions of all variant entries, which are contiguous because they share a path prefix.
    static func entryRange(in entries: Manifest.Entries) -> Range<Int> {
        let folder = Array(folder.utf8)[...]
        let start = partitionPoint(of: entries.count) { EscapedPath.precedes(entries.line(at: $0).path, folder) }
        let variantCount = partitionPoint(of: entries.count - start) {
            entries.line(at: start + $0).path.starts(with: folder)
        }
        return start..<start + variantCount
    }
}

extension Manifest {
    /// Returns the entry with the compressed variants of the file at `path`; nil if there are none.
    public func compressedVariants(of path: String) -> Entry? {
        entries.count > files.count ? entries[CompressedVariants.path(for: path)] : nil
    }
}
