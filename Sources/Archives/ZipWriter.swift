internal import CArchive
internal import Glibc

/// Writes a zip archive piece by piece. The caller takes the output whenever it likes, so memory stays bounded.
///
/// Compressing takes time, so don't use it on an event loop.
public final class ZipWriter {
    /// libarchive has refused an operation.
    public struct Failure: Error, Hashable, Sendable, CustomStringConvertible {
        /// libarchive's message.
        public let description: String
    }

    private final class Output {
        var bytes: [UInt8] = []
    }

    private let archive: OpaquePointer
    private let output = Output()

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

    deinit { withExtendedLifetime(output) { _ = archive_write_free(archive) } }

    /// Adds a file with the current time. The path should be ASCII.
    public func addFile(_ path: String, bytes: [UInt8]) throws(Failure) {
        guard let entry = archive_entry_new() else { throw Failure(description: "there isn't enough memory") }
        defer { archive_entry_free(entry) }
        archive_entry_set_pathname(entry, path)
        archive_entry_set_mode(entry, S_IFREG | 0o644)
        archive_entry_set_size(entry, Int64(bytes.count))
        archive_entry_set_mtime(entry, time(nil), 0)
        try check(archive_write_header(archive, entry))
        guard bytes.isEmpty || archive_write_data(archive, bytes, bytes.count) == bytes.count else { throw failure }
    }

    /// Ends the archive.
    public func finish() throws(Failure) { try check(archive_write_close(archive)) }

    /// Removes and returns what has been written so far.
    public func takeOutput() -> [UInt8] {
        defer { output.bytes = [] }
        return output.bytes
    }

    private var failure: Failure {
        Failure(description: archive_error_string(archive).map { String(cString: $0) } ?? "unknown error")
    }

    private func check(_ status: Int32) throws(Failure) {
        if status != ARCHIVE_OK { throw failure }
    }
}
