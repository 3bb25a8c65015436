internal import Glibc
internal import LinuxPlatform
internal import Releases
internal import Settings

/// The folder `updates` in the data folder. Calls block.
///
/// `DIGEST.raucb` is a complete bundle, `DIGEST.part` one that is being fetched, and `incoming.part` one whose digest
/// isn't known yet. On a card, their files come from a `DiskReserve`, and return to it.
struct BundleFolder: Sendable {
    /// The max size of a bundle, in bytes.
    static let maxSize: UInt64 = 1_000_000_000
    /// The space that a bundle must leave free for settings, releases and apps.
    static let reserve: UInt64 = 64_000_000
    /// The name of `incoming.part` without its extension.
    static let incoming = "incoming"
    private static let chunkSize = 256 << 10

    /// The room for each of two bundles: the installed one and the next. A bundle has about 265 MB.
    private static let spareSize: UInt64 = 350_000_000
    private static let spareCount = 2

    let path: String
    /// Whether this node is a card, which needs a bundle to update.
    var hasReserve = false
    /// Returns a sentence that says how to free space, if there is a way.
    var freeSpaceAdvice: @Sendable () -> String? = { nil }

    func path(of digest: ObjectID) -> String { "\(path)/\(digest).raucb" }

    /// The size of a complete bundle; nil if there is none.
    func size(of digest: ObjectID) -> UInt64? {
        var status = stat()
        return stat(path(of: digest), &status) == 0 && status.st_size > 0 ? UInt64(status.st_size) : nil
    }

    private var spares: DiskReserve { DiskReserve("bundle", count: Self.spareCount, in: path.parentDirectory) }

    /// Reserves room for bundles: at most a sixth of the disk, and without making it count as almost full.
    func fillReserve() {
        let size = min(Self.spareSize, spares.diskBytes / 12)
        spares.fill(to: size, count: Self.spareCount - Directory.names(in: path).count, leaving: size)
        // A full disk has no block for the folder.
        try? Directory.create(path)
    }

    /// Moves a spare to `file`, unless that exists. Returns whether it did.
    func takeSpare(as file: String) -> Bool { access(file, F_OK) != 0 && spares.take(holding: nil, as: file) }

    /// Only a file without old bytes can resume a transfer. But what has filled the disk would take the freed blocks.
    func emptyUnlessFull(_ file: Int32) {
        if Directory.freeBytes(in: path) ?? .max >= Self.reserve { DiskReserve.truncate(file, to: 0) }
    }

    func remove(_ digest: ObjectID) { remove(file: path(of: digest)) }

    func remove(file: String) {
        if hasReserve { spares.recycle(file, erase: emptyUnlessFull) } else { unlink(file) }
    }

    /// Deletes complete and partial bundles. `isKept` gets the name without its extension.
    func prune(isKept: (String) -> Bool) {
        for name in Directory.names(in: path) where name.hasSuffix(".raucb") || name.hasSuffix(".part") {
            if !isKept(String(name.prefix { $0 != "." })) { remove(file: "\(path)/\(name)") }
        }
    }

    /// Throws unless `count` more bytes leave `reserve` free. `total` is the size of the bundle, if that is known.
    func requireSpace(for count: UInt64, of total: UInt64?) throws(BundleError) {
        guard let free = Directory.freeBytes(in: path), free < count + Self.reserve else { return }
        let need = total.map { "It has \(HumanFormat.size($0)), and " } ?? ""
        throw BundleError(
            .noSpace,
            "The card has no room for the bundle. \(need)\(HumanFormat.size(Self.reserve)) must stay free, but only "
                + "\(HumanFormat.size(free)) are free. " + (freeSpaceAdvice() ?? "Free some space, and try again."))
    }

    /// Passes up to `count` bytes from `offset` on to `sink`. They are dropped from the page cache, where they would
    /// evict the site.
    static func read(
        _ path: String, from offset: UInt64 = 0, count: UInt64 = maxSize, to sink: ([UInt8]) async throws -> Void
    )
        async throws
    {
        let file = try Descriptor(open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW), "open the bundle")
        var position = Int(min(offset, maxSize))
        let end = position + Int(min(count, maxSize))
        while position < end {
            try Task.checkCancellation()
            var bytes = [UInt8](repeating: 0, count: min(chunkSize, end - position))
            let readCount = pread(file.rawValue, &bytes, bytes.count, position)
            guard readCount >= 0 else { throw SystemError.fromErrno("read the bundle") }
            guard readCount > 0 else { break }
            _ = posix_fadvise(file.rawValue, position, readCount, POSIX_FADV_DONTNEED)
            bytes.removeLast(bytes.count - readCount)
            position += readCount
            try await sink(bytes)
        }
        _ = consume file
    }
}
