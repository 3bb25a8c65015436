internal import Glibc

/// Extracts an archive into an empty folder, including hidden files, links and executable bits. Nothing is written
/// outside the folder.
public struct ArchiveExtractor {
    /// An extraction error.
    public enum Failure: Error, Equatable {
        /// The archive can't be read.
        case archive(ArchiveError)
        /// This entry's path is outside the folder.
        case pathOutsideFolder(String)
        /// The extracted files exceed the limit.
        case tooLarge
        /// This entry can't be written; `code` is the `errno` value.
        case unwritable(String, code: Int32)
    }

    /// The default limit on the total size of the extracted files.
    public static let maxBytes = 4 << 30

    private let folder: [UInt8]
    private var bytesLeft: Int
    /// Symbolic links are created last, when all folders exist, so that no entry is written through one.
    private var deferredSymlinks: [(path: [UInt8], target: [UInt8])] = []

    /// Extracts the archive read from `descriptor`. A zip from a pipe is first copied to the file at `spoolPath`.
    public static func extract(_ descriptor: Int32, into folder: String, spool spoolPath: String, limit: Int = maxBytes)
        throws(Failure)
    {
        var extractor = ArchiveExtractor(folder: Array(folder.utf8), bytesLeft: limit)
        let source = ArchiveSource(descriptor) { true }
        var zipDescriptor =
            try wrappingArchiveError { () throws(ArchiveError) in try ArchiveImporter.validateAndDetectZip(source) }
            ? descriptor : nil
        if zipDescriptor != nil, lseek(descriptor, 0, SEEK_SET) != 0 {
            var spooler = extractor
            zipDescriptor = try spooler.write(Array(spoolPath.utf8), mode: 0o600, from: source.read) {
                .unreadable(code: source.errorCode ?? EIO)
            }
        }
        defer { if let zipDescriptor, zipDescriptor != descriptor { close(zipDescriptor) } }
        let reader = try wrappingArchiveError { [zipDescriptor] () throws(ArchiveError) in
            try ArchiveReader(source, file: zipDescriptor)
        }
        var count = 0
        while let entry = try wrappingArchiveError({ () throws(ArchiveError) in try reader.next() }) {
            count += 1
            guard count <= ArchiveImporter.maxEntries else { throw .archive(.tooManyEntries) }
            try extractor.add(entry, from: reader)
        }
        source.drain()
        for (path, target) in extractor.deferredSymlinks { try check(symlink(cString(target), cString(path)), path) }
    }

    private mutating func add(_ entry: ArchiveReader.Entry, from reader: ArchiveReader) throws(Failure) {
        let path = try prepareDestination(of: entry.path)
        guard path != folder else { return }
        switch entry.kind {
        case .directory: try Self.makeFolder(path)
        case .file:
            unlink(Self.cString(path))
            close(try write(path, mode: entry.isExecutable ? 0o755 : 0o644, from: reader.read) { reader.lastError() })
        case .symlink(let target): deferredSymlinks.append((path, target))
        case .hardLink(let target):
            try Self.check(link(Self.cString(try prepareDestination(of: target)), Self.cString(path)), path)
        case .other: break
        }
    }

    /// Returns an entry's destination path, creating its parent folders.
    private func prepareDestination(of name: [UInt8]) throws(Failure) -> [UInt8] {
        let slash = UInt8(ascii: "/")
        let parts = name.split(separator: slash).filter { !$0.elementsEqual(".".utf8) }
        guard !parts.contains(where: { $0.elementsEqual("..".utf8) }) else {
            throw .pathOutsideFolder(String(decoding: name, as: UTF8.self))
        }
        var path = folder
        for part in parts {
            if path != folder { try Self.makeFolder(path) }
            path += [slash] + part
        }
        return path
    }

    /// Copies content into a new file and returns its open descriptor.
    private mutating func write(
        _ path: [UInt8], mode: mode_t, from read: (UnsafeMutableRawBufferPointer) -> Int?, readError: () -> ArchiveError
    ) throws(Failure) -> Int32 {
        let file = open(Self.cString(path), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, mode)
        try Self.check(file, path)
        var buffer = [UInt8](repeating: 0, count: 1 << 16)
        do throws(Failure) {
            while true {
                guard let count = buffer.withUnsafeMutableBytes(read) else { throw .archive(readError()) }
                if count == 0 { return file }
                bytesLeft -= count
                guard bytesLeft >= 0 else { throw .tooLarge }
                // A short write sets no error number.
                errno = ENOSPC
                try Self.check(Glibc.write(file, buffer, count) == count ? 0 : -1, path)
            }
        } catch {
            close(file)
            throw error
        }
    }

    private static func makeFolder(_ path: [UInt8]) throws(Failure) {
        if mkdir(cString(path), 0o755) != 0, errno != EEXIST { try check(-1, path) }
    }

    /// Throws `unwritable` with the current `errno` if a system call's result is negative.
    private static func check(_ result: Int32, _ path: [UInt8]) throws(Failure) {
        let code = errno
        if result < 0 { throw .unwritable(String(decoding: path, as: UTF8.self), code: code) }
    }

    private static func cString(_ bytes: [UInt8]) -> [CChar] { bytes.map(CChar.init(truncatingIfNeeded:)) + [0] }

    private static func wrappingArchiveError<Value>(_ read: () throws(ArchiveError) -> Value) throws(Failure) -> Value {
        do { return try read() } catch { throw .archive(error) }
    }
}
