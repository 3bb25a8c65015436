internal import Glibc
internal import LinuxPlatform
internal import Outside
internal import Releases

/// Writes a partial bundle, hashes it, and gives it its final name. Calls block.
final class BundleWriter {
    /// A card needs many seconds to flush a large backlog, and delays every other read and write meanwhile.
    private static let syncInterval: UInt64 = 4 << 20
    private static let progressInterval: UInt64 = 1 << 20

    /// The bytes in the file.
    private(set) var size: UInt64 = 0
    private let folder: BundleFolder
    private let path: String
    private let file: Descriptor
    private let capacity: UInt64
    /// Whether the file has just come from the reserve, so that its bytes mean nothing.
    private let isSpare: Bool
    private let progress: BundleProgress.Handler
    private var hasher = ContentHasher()
    private var total: UInt64?

    /// The SHA-256 of the bytes in the file.
    var digest: ObjectID? { ObjectID(hasher.digest) }

    /// Opens `NAME.part`. Call `resume` or `restart` next.
    init(_ name: String, in folder: BundleFolder, progress: @escaping BundleProgress.Handler) throws(SystemError) {
        try Directory.create(folder.path)
        let path = "\(folder.path)/\(name).part"
        let isSpare = folder.takeSpare(as: path)
        let file = try Descriptor(
            open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0o600), "create a file for the bundle")
        self.file = file
        self.isSpare = isSpare
        capacity = DiskReserve.capacity(of: path) ?? 0
        (self.folder, self.path, self.progress) = (folder, path, progress)
    }

    /// Continues after the bytes that an earlier transfer has left.
    func resume() async throws {
        if isSpare { return try restart() }
        lseek(file.rawValue, 0, Int32(SEEK_END))
        try await BundleFolder.read(path) {
            hasher.update($0)
            size += UInt64($0.count)
        }
    }

    /// Goes back to the start of the file.
    func restart() throws(SystemError) {
        folder.emptyUnlessFull(file.rawValue)
        guard lseek(file.rawValue, 0, Int32(SEEK_SET)) == 0 else { throw .fromErrno("empty the bundle") }
        (size, hasher) = (0, ContentHasher())
    }

    /// Checks that a bundle of `total` bytes is allowed, and that the card has room for the rest of it.
    func expect(_ total: UInt64?) throws(BundleError) {
        guard total ?? 0 <= BundleFolder.maxSize else { throw .tooLarge }
        try requireSpace(upTo: max(total ?? 0, size), of: total)
        self.total = total
        progress(BundleProgress(bytes: size, total: total))
    }

    func append(_ bytes: [UInt8]) throws {
        let previous = size
        guard size + UInt64(bytes.count) <= BundleFolder.maxSize else { throw BundleError.tooLarge }
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { write(file.rawValue, $0.baseAddress, $0.count) }
            guard count >= 0 || errno == EINTR else { throw SystemError.fromErrno("write the bundle") }
            rest = rest.dropFirst(max(0, count))
        }
        hasher.update(bytes)
        size += UInt64(bytes.count)
        if size / Self.syncInterval != previous / Self.syncInterval {
            try sync()
            try requireSpace(upTo: size, of: total)
        }
        if size / Self.progressInterval != previous / Self.progressInterval {
            progress(BundleProgress(bytes: size, total: total))
        }
    }

    /// Makes the file durable under the name of a complete bundle.
    func commit(as digest: ObjectID) throws(SystemError) {
        guard DiskReserve.truncate(file.rawValue, to: size) else { throw .fromErrno("truncate the bundle") }
        try sync()
        try AtomicFile.move(path, to: folder.path(of: digest))
        progress(BundleProgress(bytes: size, total: size))
    }

    /// Deletes the partial file.
    func discard() { folder.remove(file: path) }

    /// What fits into the blocks that the file had from the start needs no free space.
    private func requireSpace(upTo end: UInt64, of total: UInt64?) throws(BundleError) {
        if end > capacity { try folder.requireSpace(for: end - max(capacity, size), of: total) }
    }

    private func sync() throws(SystemError) {
        guard fdatasync(file.rawValue) == 0 else { throw .fromErrno("sync the bundle") }
        _ = posix_fadvise(file.rawValue, 0, 0, POSIX_FADV_DONTNEED)
    }
}
