internal import CArchive
internal import Glibc

/// Reads a tar entry by entry, or a whole folder of it as a tar of its own. The tar may be compressed. Use it on one
/// thread.
public final class TarSplitter {
    /// An entry. Its name is untrusted.
    public struct Entry: Sendable {
        /// The components of the name, without empty ones and `.`.
        public let path: [String]
        /// The size of a regular file; nil for any other entry.
        public let fileSize: UInt64?
        /// Whether it is a folder.
        public let isFolder: Bool
    }

    private final class Output {
        var bytes: [UInt8] = []
    }

    private let source: ArchiveSource
    private let reader: ArchiveReader
    private var current: ArchiveReader.Entry?
    /// Whether `current` has ended a folder, and is still to be returned by `next`.
    private var isPending = false
    private var chunk = [UInt8](repeating: 0, count: 64 << 10)

    /// Opens the tar that begins with `prefix` and goes on in `descriptor`. `shouldContinue` is polled while reading.
    public init(_ descriptor: Int32, after prefix: [UInt8] = [], while shouldContinue: @escaping @Sendable () -> Bool)
        throws(ArchiveError)
    {
        source = ArchiveSource(descriptor, after: prefix, while: shouldContinue)
        reader = try ArchiveReader(source, file: nil)
    }

    /// Returns the next entry; nil after the last. Throws if the tar is cut off.
    public func next() throws(ArchiveError) -> Entry? {
        if !isPending { current = try reader.next() }
        isPending = false
        guard let current else {
            source.drain()
            return nil
        }
        let path = Self.components(current.path).map { String(decoding: $0, as: UTF8.self) }
        let size = UInt64(clamping: archive_entry_size(reader.header))
        switch current.kind {
        case .file: return Entry(path: path, fileSize: size, isFolder: false)
        case .directory: return Entry(path: path, fileSize: nil, isFolder: true)
        case .symlink, .hardLink, .other: return Entry(path: path, fileSize: nil, isFolder: false)
        }
    }

    /// Passes the current entry's content to `write`, chunk by chunk.
    public func copyContent(to write: (ArraySlice<UInt8>) throws -> Void) throws {
        while true {
            guard let count = chunk.withUnsafeMutableBytes({ [reader] in reader.read(into: $0) }) else {
                throw reader.lastError()
            }
            if count == 0 { return }
            try write(chunk[..<count])
        }
    }

    /// Passes an uncompressed tar of a folder's content to `write`, chunk by chunk.
    ///
    /// The folder is the first `depth` components of the current entry, and ends at the first entry outside it. Devices,
    /// FIFOs and hard links that lead out of the folder are left out.
    public func copyFolder(depth: Int, to write: (ArraySlice<UInt8>) throws -> Void) throws {
        let folder = Array(Self.components(current?.path ?? []).prefix(depth))
        let (output, writer) = (Output(), archive_write_new())
        defer { withExtendedLifetime(output) { _ = archive_write_free(writer) } }
        func flush(ifWritten isWritten: Bool) throws {
            guard isWritten else { throw ArchiveError.corrupt("an entry can't be copied") }
            try write(output.bytes[...])
            output.bytes.removeAll(keepingCapacity: true)
        }
        archive_write_set_format_gnutar(writer)
        archive_write_set_bytes_per_block(writer, 0)
        let opened = archive_write_open(
            writer, Unmanaged.passUnretained(output).toOpaque(), nil,
            { _, context, bytes, count in
                guard let context else { return -1 }
                let output = Unmanaged<Output>.fromOpaque(context).takeUnretainedValue()
                output.bytes += UnsafeRawBufferPointer(start: bytes, count: count)
                return count
            }, nil)
        try flush(ifWritten: opened == ARCHIVE_OK)
        while let entry = current, Self.components(entry.path).starts(with: folder) {
            if let header = makeHeader(of: entry, in: folder) {
                defer { archive_entry_free(header) }
                try flush(ifWritten: archive_write_header(writer, header) >= ARCHIVE_WARN)
                try copyContent { bytes in
                    let count = bytes.withUnsafeBytes { archive_write_data(writer, $0.baseAddress, $0.count) }
                    try flush(ifWritten: count == bytes.count)
                }
            }
            current = try reader.next()
        }
        isPending = true
        try flush(ifWritten: archive_write_close(writer) == ARCHIVE_OK)
    }

    /// Returns the current entry's header with names relative to `folder`; nil if the entry is left out.
    private func makeHeader(of entry: ArchiveReader.Entry, in folder: [ArraySlice<UInt8>]) -> OpaquePointer? {
        func relative(_ path: [UInt8]) -> [CChar] {
            let parts: [ArraySlice<UInt8>] = [[UInt8(ascii: ".")]] + Self.components(path).dropFirst(folder.count)
            return parts.joined(separator: [UInt8(ascii: "/")]).map { CChar(truncatingIfNeeded: $0) } + [0]
        }
        if case .other = entry.kind { return nil }
        if case .hardLink(let target) = entry.kind, !Self.components(target).starts(with: folder) { return nil }
        guard let header = archive_entry_clone(reader.header) else { return nil }
        archive_entry_copy_pathname(header, relative(entry.path))
        if case .hardLink(let target) = entry.kind { archive_entry_copy_hardlink(header, relative(target)) }
        // Owners are dropped when it is unpacked, and the header can't hold every ID.
        archive_entry_set_uid(header, 0)
        archive_entry_set_gid(header, 0)
        return header
    }

    private static func components(_ path: [UInt8]) -> [ArraySlice<UInt8>] {
        path.split(separator: UInt8(ascii: "/")).filter { $0 != [UInt8(ascii: ".")] }
    }
}
