internal import CArchive
internal import Glibc

/// Writes a zip archive piece by piece. The caller takes the output whenever it likes, so memory stays bounded.
///
/// Compressing takes time, so don't use it on an event loop.
public final class ZipWriter {
    /// libarchive has refused an operation, or a file can't be read or written.
    public struct Failure: Error, Hashable, Sendable, CustomStringConvertible {
        /// The message of libarchive or the system.
        public let description: String
    }

    private final class Output {
        var bytes: [UInt8] = []
    }

    private let archive: OpaquePointer
    private let output = Output()
    /// libarchive marks a name as UTF-8 only if the thread's locale is, and a daemon has none set.
    private let locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", nil)

    private static let chunkSize = 64 << 10

    /// Starts an empty archive whose files are compressed with deflate.
    public init() throws(Failure) {
        guard let archive = archive_write_new() else { throw Failure(description: "there isn't enough memory") }
        self.archive = archive
        try check(archive_write_set_format_zip(archive))
        // Otherwise the end is padded to a block of 10 KB.
        try check(archive_write_set_bytes_per_block(archive, 0))
        try check(
            archive_write_open(
                archive, Unmanaged.passUnretained(output).toOpaque(), nil,
                { _, context, bytes, count in
                    guard let context else { return -1 }
                    let output = Unmanaged<Output>.fromOpaque(context).takeUnretainedValue()
                    output.bytes += UnsafeRawBufferPointer(start: bytes, count: count)
                    return count
                }, nil))
    }

    deinit {
        withExtendedLifetime(output) { _ = archive_write_free(archive) }
        if let locale { freelocale(locale) }
    }

    /// Adds a file with the current time.
    public func addFile(_ path: String, bytes: [UInt8]) throws(Failure) {
        try writeHeader(path, size: Int64(bytes.count))
        guard bytes.isEmpty || archive_write_data(archive, bytes, bytes.count) == bytes.count else { throw failure }
    }

    /// Adds a regular file of any size from the descriptor `file`, and writes the output so far to `destination`.
    public func addFile(_ path: String, from file: Int32, flushingTo destination: Int32) throws(Failure) {
        var status = stat()
        guard fstat(file, &status) == 0 else { throw Self.systemFailure }
        try writeHeader(path, size: Int64(status.st_size))
        var remaining = Int64(status.st_size)
        var buffer = [UInt8](repeating: 0, count: Int(min(remaining, Int64(Self.chunkSize))))
        while remaining > 0 {
            // A file that ends early sets no error number.
            errno = EIO
            let count = read(file, &buffer, Int(min(remaining, Int64(buffer.count))))
            guard count > 0 else { throw Self.systemFailure }
            guard archive_write_data(archive, buffer, count) == count else { throw failure }
            remaining -= Int64(count)
            if output.bytes.count >= Self.chunkSize { try flush(to: destination) }
        }
    }

    /// Removes what has been written so far, and writes it to a blocking descriptor.
    public func flush(to destination: Int32) throws(Failure) {
        var rest = takeOutput()[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { write(destination, $0.baseAddress, $0.count) }
            guard count >= 0 || errno == EINTR else { throw Self.systemFailure }
            rest = rest.dropFirst(max(0, count))
        }
    }

    /// Ends the archive.
    public func finish() throws(Failure) { try check(archive_write_close(archive)) }

    /// Removes and returns what has been written so far.
    public func takeOutput() -> [UInt8] {
        defer { output.bytes = [] }
        return output.bytes
    }

    private func writeHeader(_ path: String, size: Int64) throws(Failure) {
        guard let entry = archive_entry_new() else { throw Failure(description: "there isn't enough memory") }
        defer { archive_entry_free(entry) }
        let previousLocale = locale.map { uselocale($0) }
        defer { if let previousLocale { uselocale(previousLocale) } }
        archive_entry_set_pathname(entry, path)
        archive_entry_set_mode(entry, S_IFREG | 0o644)
        archive_entry_set_size(entry, size)
        archive_entry_set_mtime(entry, time(nil), 0)
        try check(archive_write_header(archive, entry))
    }

    private static var systemFailure: Failure { Failure(description: String(cString: strerror(errno))) }

    private var failure: Failure {
        Failure(description: archive_error_string(archive).map { String(cString: $0) } ?? "unknown error")
    }

    private func check(_ status: Int32) throws(Failure) {
        if status != ARCHIVE_OK { throw failure }
    }
}
