internal import CArchive
internal import Glibc
internal import Releases

/// Reads an archive's entries sequentially with libarchive. Paths are raw bytes, which the caller must validate.
final class ArchiveReader {
    /// An entry of the archive.
    struct Entry {
        enum Kind {
            case file
            case directory
            /// A symbolic link with its target.
            case symlink([UInt8])
            /// A hard link to an earlier entry.
            case hardLink([UInt8])
            case other
        }

        let path: [UInt8]
        let kind: Kind
        let isExecutable: Bool
    }

    private let archive: OpaquePointer
    private let source: ArchiveSource
    private let zip: ZipFile?
    /// libarchive decodes names with the thread's locale, and a daemon has none set.
    private let locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", nil)
    private let previousLocale: locale_t?
    /// libarchive's own form of the current entry, which is valid until the next one is read.
    private(set) var header: OpaquePointer?

    /// Opens the archive. Pass a seekable descriptor as `file` for a zip; otherwise the archive is streamed from
    /// `source`. The reader must stay on one thread.
    init(_ source: ArchiveSource, file: Int32?) throws(ArchiveError) {
        guard let archive = archive_read_new() else { throw .corrupt("out of memory") }
        self.archive = archive
        self.source = source
        zip = file.map(ZipFile.init)
        previousLocale = locale.map { uselocale($0) }
        let result: Int32
        if let zip {
            // The streaming zip reader would not notice a truncated archive.
            archive_read_support_format_zip_seekable(archive)
            result = zip.open(archive)
        } else {
            archive_read_support_filter_gzip(archive)
            archive_read_support_filter_bzip2(archive)
            archive_read_support_filter_zstd(archive)
            archive_read_support_format_tar(archive)
            result = archive_read_open(
                archive, Unmanaged.passUnretained(source).toOpaque(), nil,
                { _, context, buffer in
                    guard let context, let buffer else { return -1 }
                    let source = Unmanaged<ArchiveSource>.fromOpaque(context).takeUnretainedValue()
                    guard let chunk = source.nextChunk() else { return -1 }
                    buffer.pointee = chunk.baseAddress
                    return chunk.count
                }, nil)
        }
        guard result == ARCHIVE_OK else {
            // For a zip, an unrecognized format (ARCHIVE_ERRNO_FILE_FORMAT) means that its end is missing.
            let isUnknownFormat = archive_errno(archive) == EILSEQ
            throw lastError(orElse: isUnknownFormat ? file == nil ? .notAnArchive : .truncated : nil)
        }
        guard !hasNestedZstd else { throw .memoryLimitExceeded }
    }

    deinit {
        archive_read_free(archive)
        if let locale {
            if let previousLocale { uselocale(previousLocale) }
            freelocale(locale)
        }
    }

    /// Returns the next entry, or nil after the last. Throws `truncated` if the end-of-archive marker is missing.
    func next() throws(ArchiveError) -> Entry? {
        var entry: OpaquePointer?
        let result =
            zip?.withHeaderLimits { archive_read_next_header(archive, &entry) }
            ?? archive_read_next_header(archive, &entry)
        if let error = zip?.error { throw error }
        if result == ARCHIVE_EOF {
            guard isComplete else { throw .truncated }
            return nil
        }
        // Warnings concern odd names or timestamps. They are ignored, because names are validated separately.
        guard result == ARCHIVE_OK || result == ARCHIVE_WARN, let entry else { throw lastError() }
        guard archive_entry_is_encrypted(entry) == 0 else { throw .encrypted }
        guard !usesUnboundedMemory else { throw .memoryLimitExceeded }
        header = entry
        let path = Self.bytes(archive_entry_pathname(entry))
        return Entry(
            path: isZip ? ZipName.toUTF8(path) : path, kind: Self.kind(of: entry),
            isExecutable: archive_entry_perm(entry) & 0o111 != 0)
    }

    /// Reads the current entry's content. Returns 0 at its end, or nil on failure; see `lastError(orElse:)`.
    func read(into buffer: UnsafeMutableRawBufferPointer) -> Int? {
        let count = archive_read_data(archive, buffer.baseAddress, buffer.count)
        return count >= 0 ? Int(count) : nil
    }

    /// Returns the cause of the last failure. Errors of the input take precedence over `fallback`.
    func lastError(orElse fallback: ArchiveError? = nil) -> ArchiveError {
        if source.isCancelled { return .importFailed(.cancelled) }
        if let code = source.errorCode { return .unreadable(code: code) }
        if let error = source.decompressionError ?? zip?.error { return error }
        if let fallback { return fallback }
        // libarchive needed more input than there was.
        if source.isAtEnd { return .truncated }
        return .corrupt(archive_error_string(archive).map { String(cString: $0) } ?? "unknown error")
    }

    /// Whether the end-of-archive marker was present. A tar ends with zero blocks, but libarchive also accepts one
    /// without, and then stops at the next header's position. A truncated zip already fails to open.
    private var isComplete: Bool {
        guard archive_format(archive) & ARCHIVE_FORMAT_BASE_MASK == ARCHIVE_FORMAT_TAR else { return true }
        return archive_filter_bytes(archive, 0) - archive_read_header_position(archive) >= 512
    }

    private var isZip: Bool { archive_format(archive) & ARCHIVE_FORMAT_BASE_MASK == ARCHIVE_FORMAT_ZIP }

    /// Whether libarchive found zstd inside another compression, where `source` can't check its windows. The last
    /// filter is the input itself, and the one before it is the outermost compression.
    private var hasNestedZstd: Bool {
        (0..<max(0, archive_filter_count(archive) - 2)).contains {
            archive_filter_code(archive, $0) == ARCHIVE_FILTER_ZSTD
        }
    }

    /// Whether the current zip entry uses LZMA, xz or PPMd. These methods are rare and can need any amount of memory.
    private var usesUnboundedMemory: Bool {
        guard isZip,
            let name = archive_format_name(archive).map({ String(cString: $0) })
        else { return false }
        return ["(lzma)", "(xz)", "(ppmd"].contains { name.contains($0) }
    }

    private static func kind(of entry: OpaquePointer) -> Entry.Kind {
        if let target = archive_entry_hardlink(entry), archive_entry_size(entry) == 0 {
            return .hardLink(bytes(target))
        }
        return switch archive_entry_filetype(entry) {
        case S_IFREG: .file
        case S_IFDIR: .directory
        case S_IFLNK: .symlink(bytes(archive_entry_symlink(entry)))
        default: .other
        }
    }

    private static func bytes(_ text: UnsafePointer<CChar>?) -> [UInt8] {
        guard let text else { return [] }
        return Array(UnsafeRawBufferPointer(start: text, count: strlen(text)))
    }
}
