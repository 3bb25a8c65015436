internal import Glibc
internal import LinuxPlatform
internal import Releases
internal import Settings

/// The folder `updates` in the data folder. Calls block.
///
/// `DIGEST.raucb` is a complete bundle, `DIGEST.part` one that is being fetched, and `incoming.part` one whose digest
/// isn't known yet.
struct BundleFolder: Sendable {
    /// The max size of a bundle, in bytes.
    static let maxSize: UInt64 = 1_000_000_000
    /// The space that a bundle must leave free for settings, releases and apps.
    static let reserve: UInt64 = 64_000_000
    /// The name of `incoming.part` without its extension.
    static let incoming = "incoming"
    private static let chunkSize = 256 << 10

    let path: String
    /// Returns a sentence that says how to free space, if there is a way.
    var freeSpaceAdvice: @Sendable () -> String? = { nil }

    func path(of digest: ObjectID) -> String { "\(path)/\(digest).raucb" }

    /// The size of a complete bundle; nil if there is none.
    func size(of digest: ObjectID) -> UInt64? {
        var status = stat()
        return stat(path(of: digest), &status) == 0 && status.st_size > 0 ? UInt64(status.st_size) : nil
    }

    func remove(_ digest: ObjectID) { unlink(path(of: digest)) }

    /// Deletes complete and partial bundles. `isKept` gets the name without its extension.
    func prune(isKept: (String) -> Bool) {
        for name in Directory.names(in: path) where name.hasSuffix(".raucb") || name.hasSuffix(".part") {
            if !isKept(String(name.prefix { $0 != "." })) { unlink("\(path)/\(name)") }
        }
    }

    /// Throws unless `count` more bytes leave the reserve free. `total` is the size of the bundle, if that is known.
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
