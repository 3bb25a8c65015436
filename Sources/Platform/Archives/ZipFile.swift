internal import CArchive
internal import Glibc

/// Feeds a zip file to libarchive, and limits how much it may read for one header.
///
/// For the first header, libarchive loads the whole central directory, whatever size the end record claims. It also
/// loads a link's whole target. Without a limit, either could use up the service's memory.
final class ZipFile {
    /// libarchive needs about 200 bytes per entry. A site of 100,000 files also has folders, and macOS adds a metadata
    /// entry per file.
    static let maxEntries = 250_000
    private static let maxDirectoryBytes = 32 << 20
    private static let maxHeaderBytes = 1 << 20
    private static let entrySignature: [UInt8] = [0x50, 0x4B, 0x01, 0x02]

    /// The error that aborted reading, if any.
    private(set) var error: ArchiveError?
    private let descriptor: Int32
    private let block = UnsafeMutableRawBufferPointer.allocate(byteCount: 1 << 16, alignment: 1)
    private var offset: Int64 = 0
    /// The remaining read budget for the current header; nil while content is read.
    private var budget: (bytes: Int, entries: Int)?
    private var hasReadDirectory = false

    /// The caller keeps ownership of `descriptor`.
    init(_ descriptor: Int32) { self.descriptor = descriptor }

    deinit { block.deallocate() }

    /// Makes an archive read from this file, which must outlive it. Returns libarchive's result.
    func open(_ archive: OpaquePointer) -> Int32 {
        archive_read_set_callback_data(archive, Unmanaged.passUnretained(self).toOpaque())
        archive_read_set_read_callback(archive) { _, context, buffer in
            guard let context, let buffer else { return -1 }
            let file = Unmanaged<ZipFile>.fromOpaque(context).takeUnretainedValue()
            buffer.pointee = UnsafeRawPointer(file.block.baseAddress)
            return file.read()
        }
        archive_read_set_seek_callback(archive) { _, context, offset, whence in
            context.map { Unmanaged<ZipFile>.fromOpaque($0).takeUnretainedValue().seek(offset, whence) } ?? -1
        }
        return archive_read_open1(archive)
    }

    /// Applies the limits while libarchive reads a header.
    func withHeaderLimits(_ read: () -> Int32) -> Int32 {
        budget = (hasReadDirectory ? Self.maxHeaderBytes : Self.maxDirectoryBytes, Self.maxEntries)
        defer { (budget, hasReadDirectory) = (nil, true) }
        return read()
    }

    /// Reads the next block for libarchive. Returns its length, or -1 on an error or if the header's budget is
    /// exceeded.
    private func read() -> Int {
        let count = pread(descriptor, block.baseAddress, block.count, off_t(offset))
        guard count >= 0 else { return fail(.unreadable(code: errno)) }
        offset += Int64(count)
        guard let (bytes, entries) = budget else { return count }
        let entryCount = hasReadDirectory ? 0 : countEntries(inFirst: count)
        guard count <= bytes, entryCount <= entries else {
            return fail(hasReadDirectory ? .memoryLimitExceeded : .tooManyEntries)
        }
        budget = (bytes - count, entries - entryCount)
        return count
    }

    /// Counts the central directory entries in the first `count` bytes of the block, by their signature.
    private func countEntries(inFirst count: Int) -> Int {
        guard let start = block.baseAddress else { return 0 }
        var (entryCount, position) = (0, 0)
        while let next = memchr(start + position, Int32(Self.entrySignature[0]), count - position) {
            position = next - start + 1
            if position + 3 <= count, memcmp(next, Self.entrySignature, 4) == 0 { entryCount += 1 }
        }
        return entryCount
    }

    /// Records the error and returns libarchive's failure code.
    private func fail(_ error: ArchiveError) -> Int {
        self.error = error
        return -1
    }

    private func seek(_ distance: Int64, _ whence: Int32) -> Int64 {
        let base = whence == SEEK_END ? Int64(lseek(descriptor, 0, SEEK_END)) : whence == SEEK_CUR ? offset : 0
        let (target, overflow) = base.addingReportingOverflow(distance)
        guard !overflow, base >= 0, target >= 0 else { return Int64(ARCHIVE_FATAL) }
        offset = target
        return target
    }
}
