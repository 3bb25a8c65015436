internal import Glibc

/// Unpacks an archive into an empty folder, with its hidden files, links and executable bits. Nothing is written outside of it.
public struct ArchiveExtractor {
    /// Why an archive wasn't unpacked.
    public enum Failure: Error, Equatable {
        /// It can't be read.
        case archive(ArchiveError)
        /// This entry would be outside of the folder.
        case pathOutsideFolder(String)
        /// It has more than ``maxBytes``.
        case tooLarge
        /// This entry can't be written; `code` is the number of the system's error.
        case unwritable(String, code: Int32)
    }

    /// The most that all files together may have.
    public static let maxBytes = 4 << 30

    private let folder: [UInt8]
    private var bytesLeft = maxBytes
    /// They are made last, when all folders exist, so that no entry is written through one.
    private var deferredSymlinks: [(path: [UInt8], target: [UInt8])] = []

    /// Unpacks what `descriptor` gives. A zip that comes through a pipe is copied to `spool` first.
    public static func extract(_ descriptor: Int32, into folder: String, spool: String) throws(Failure) {
        var extractor = ArchiveExtractor(folder: Array(folder.utf8))
        let source = ArchiveSource(descriptor) { true }
        var zip =
            try wrappingArchiveError { () throws(ArchiveError) in try ArchiveImporter.validateAndDetectZip(source) }
            ? descriptor : nil
        if zip != nil, lseek(descriptor, 0, SEEK_SET) != 0 {
            var copy = extractor
            zip = try copy.write(Array(spool.utf8), mode: 0o600, from: source.read) {
                .unreadable(code: source.errorCode ?? EIO)
            }
        }
        defer { if let zip, zip != descriptor { close(zip) } }
        let reader = try wrappingArchiveError { [zip] () throws(ArchiveError) in try ArchiveReader(source, file: zip) }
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
        case .hardLink(let other):
            try Self.check(link(Self.cString(try prepareDestination(of: other)), Self.cString(path)), path)
        case .other: break
        }
    }

    /// The whole path of an entry, whose parent folders exist then.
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

    /// Copies content into a new file, and returns that open.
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

    private static func check(_ result: Int32, _ path: [UInt8]) throws(Failure) {
        let code = errno
        if result < 0 { throw .unwritable(String(decoding: path, as: UTF8.self), code: code) }
    }

    private static func cString(_ bytes: [UInt8]) -> [CChar] { bytes.map(CChar.init(truncatingIfNeeded:)) + [0] }

    private static func wrappingArchiveError<Value>(_ read: () throws(ArchiveError) -> Value) throws(Failure) -> Value {
        do { return try read() } catch { throw .archive(error) }
    }
}
