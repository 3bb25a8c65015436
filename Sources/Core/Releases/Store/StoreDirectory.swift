internal import CLinux
internal import Glibc
internal import Synchronization
internal import SystemPackage

/// A file system operation of the store. Tests can make any of them fail.
enum StoreOperation: Equatable, Sendable {
    case create, write, sync, rename, syncDirectory, remove, makeDirectory, read, syncSource, syncFileSystem
}

/// A test hook that returns the `errno` with which an operation on a path should fail, or nil to let it run.
typealias StoreFaultInjector = @Sendable (StoreOperation, String) -> Int32?

/// The store's open directory and its crash-safe file operations. All paths are relative to it.
///
/// Every file is written in `tmp/`, synced and renamed into place, and then its directory is synced. A file is
/// therefore either complete or absent, even after a crash.
final class StoreDirectory: Sendable {
    let path: String
    private let root: Int32
    private let faultInjector: StoreFaultInjector?
    /// Serializes imports and garbage collection, so that objects are not removed while an import relies on them.
    let releasesLock = Mutex<Void>(())
    /// Keeps a release from being removed while it is being activated. Lock order: `releasesLock` first, then this one.
    let activationLock = Mutex<Void>(())
    /// Releases that garbage collection must keep because they are about to be published.
    let pinnedReleases = Mutex<Set<ReleaseID>>([])
    /// The releases of each `ReleaseHold`.
    let heldReleases = Mutex<[ObjectIdentifier: Set<ReleaseID>]>([:])
    /// The manifests that need not be loaded again.
    let sharedManifests = Mutex(SharedManifestRegistry())
    /// Objects that garbage collection must keep although no release references them yet.
    let pinnedObjects = PinnedObjects()
    /// The hash prefixes of the last import's files that turned out not to compress. The next import doesn't try them again.
    let incompressibleObjects = Mutex<[Compression.Effort: Set<UInt64>]>([:])
    /// Whether a corrupt object has been removed since the store was opened.
    let hasDiscardedObjects = Atomic(false)
    /// Whether garbage collection removes anything.
    let collectsGarbage = Atomic(true)
    /// The inbound transfers from other nodes.
    let transfers = Mutex(TransferRegistry())

    /// Numbers temporary files. Static, because one process may open the same directory several times.
    private static let temporaryFileCounter = Atomic<UInt64>(0)

    init(_ path: String, faultInjector: StoreFaultInjector?) throws(StoreError) {
        self.path = path
        self.faultInjector = faultInjector
        try Self.createDirectories(path)
        root = Glibc.open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard root >= 0 else { throw StoreError("open", path, code: errno) }
    }

    /// Opens an existing directory for reading; nil if it can't be opened.
    init?(existing path: String) {
        self.path = path
        faultInjector = nil
        root = Glibc.open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        if root < 0 { return nil }
    }

    deinit {
        // Unlock explicitly, because a forked child shares the lock until it calls exec.
        _ = flock(root, LOCK_UN)
        close(root)
    }

    private static func createDirectories(_ path: String) throws(StoreError) {
        var partialPath = path.hasPrefix("/") ? "" : "."
        for component in path.split(separator: "/") {
            partialPath += "/" + component
            if mkdir(partialPath, 0o755) != 0, errno != EEXIST {
                // mkdir can fail with other errors on a directory that exists, so only fail if it is really missing.
                let code = errno
                if access(partialPath, F_OK) != 0 { throw StoreError("create the directory", partialPath, code: code) }
            }
        }
    }

    /// Takes a shared `flock` on the store, and returns whether nobody else had the store open.
    func lockAndCheckSoleUser() -> Bool {
        let isSoleUser = flock(root, LOCK_EX | LOCK_NB) == 0
        // This blocks only briefly: others hold the exclusive lock just for this check.
        _ = flock(root, LOCK_SH)
        return isSoleUser
    }

    /// Makes the error for `operation` failing on the file `name` with the `errno` value `code`.
    func error(_ operation: String, _ name: String, _ code: Int32) -> StoreError {
        StoreError(operation, path + "/" + name, code: code)
    }

    /// Runs `body`, and converts the `Errno` that it throws to a `StoreError` for `operation` on the file `name`.
    func withStoreError<Value>(
        _ operation: String, _ name: String, _ body: () throws -> Value
    ) throws(StoreError) -> Value {
        do { return try body() } catch { throw self.error(operation, name, Errno(error).rawValue) }
    }

    private func injectFault(_ operation: StoreOperation, _ name: String) throws(StoreError) {
        if let code = faultInjector?(operation, name) { throw error("\(operation)", name, code) }
    }
}

// Reading.
extension StoreDirectory {
    /// Opens a file; nil when there is none.
    func open(_ name: String) throws(StoreError) -> OwnedFile? {
        try injectFault(.read, name)
        let fd = openat(root, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC)
        if fd >= 0 { return OwnedFile(fd) }
        if errno == ENOENT { return nil }
        throw error("open", name, errno)
    }

    /// The size of a regular file in bytes; nil when there is none.
    func size(of name: String) throws(StoreError) -> UInt64? { try size(ofFile: Array(name.utf8CString)) }

    /// Like `size(of:)`, for a NUL-terminated path.
    func size(ofFile name: [CChar]) throws(StoreError) -> UInt64? {
        do throws(Errno) {
            let status = try Stat(name, relativeTo: FileDescriptor(rawValue: root), flags: .symlinkNoFollow)
            return status.type == .regular ? UInt64(status.size) : nil
        } catch {
            if error == .noSuchFileOrDirectory { return nil }
            let path = String(decoding: name.dropLast().map(UInt8.init(bitPattern:)), as: UTF8.self)
            throw self.error("check", path, error.rawValue)
        }
    }

    /// Reads a whole file; nil if it doesn't exist. A file larger than `limit` is corrupt. `fromDisk` bypasses the page
    /// cache.
    func read(_ name: String, limit: UInt64, fromDisk: Bool = false) throws(StoreError) -> [UInt8]? {
        guard let file = try open(name) else { return nil }
        let size = try withStoreError("check", name) { UInt64(try file.status().size) }
        guard size <= limit else { throw .fileCorrupt(path: path + "/" + name) }
        if fromDisk { _ = posix_fadvise(file.fd, 0, 0, POSIX_FADV_DONTNEED) }
        return try withStoreError("read", name) { try FileDescriptor(rawValue: file.fd).readPrefix(count: Int(size)) }
    }

    /// Returns the sorted names in a directory; empty if the directory doesn't exist.
    func names(in directory: String) throws(StoreError) -> [String] {
        let fd = openat(root, directory, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        guard fd >= 0 else {
            if errno == ENOENT { return [] }
            throw error("open", directory, errno)
        }
        let names = try withStoreError("list", directory) { try DirectoryListing.read(OwnedFile(fd)) }
        // The store never creates names that are not UTF-8.
        return (0..<names.count).compactMap { names[$0] }
    }
}

// Writing.
extension StoreDirectory {
    /// Creates a directory durably. Does nothing if it exists.
    func makeDirectory(_ name: String, in parent: String) throws(StoreError) {
        try injectFault(.makeDirectory, name)
        if mkdirat(root, name, 0o755) == 0 { return try syncDirectory(parent) }
        if errno != EEXIST { throw error("create the directory", name, errno) }
    }

    /// Creates an empty temporary file.
    func createTemporary() throws(StoreError) -> TemporaryFile {
        let number = Self.temporaryFileCounter.add(1, ordering: .relaxed).newValue
        let name = "tmp/\(getpid())-\(number)"
        try injectFault(.create, name)
        let descriptor = openat(root, name, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0o644)
        guard descriptor >= 0 else { throw error("create", name, errno) }
        return TemporaryFile(name: name, descriptor: OwnedFile(descriptor))
    }

    func write(_ bytes: UnsafeRawBufferPointer, to file: borrowing TemporaryFile) throws(StoreError) {
        try injectFault(.write, file.name)
        _ = try withStoreError("write", file.name) { try FileDescriptor(rawValue: file.descriptor.fd).writeAll(bytes) }
    }

    func write(_ bytes: [UInt8], to file: borrowing TemporaryFile) throws(StoreError) {
        try bytes.withUnsafeBufferPointer { bytes throws(StoreError) in
            try write(UnsafeRawBufferPointer(bytes), to: file)
        }
    }

    /// Writes at `offset`, for files whose parts arrive in any order.
    func write(_ bytes: UnsafeRawBufferPointer, to file: borrowing TemporaryFile, at offset: UInt64) throws(StoreError)
    {
        try injectFault(.write, file.name)
        _ = try withStoreError("write", file.name) {
            try FileDescriptor(rawValue: file.descriptor.fd).writeAll(toAbsoluteOffset: Int64(offset), bytes)
        }
    }

    /// Syncs a temporary file by name, so it also works after the file was closed.
    func sync(_ name: String) throws(StoreError) {
        guard let file = try open(name) else { throw error("sync", name, ENOENT) }
        try injectFault(.sync, name)
        guard fsync(file.fd) == 0 else { throw error("sync", name, errno) }
    }

    /// Flushes the file systems of the store and of `source` with `syncfs`, which lets the kernel order the writes.
    ///
    /// Other file systems are left alone, because they may have gigabytes pending. Each file still needs its own
    /// `fsync` to report errors, but that call then has nothing left to write.
    func syncFileSystems(with source: Int32?) {
        _ = faultInjector?(.syncFileSystem, ".")
        _ = bramble_sync_file_system(root)
        var (own, other) = (stat(), stat())
        if let source, fstat(root, &own) == 0, fstat(source, &other) == 0, own.st_dev != other.st_dev {
            _ = bramble_sync_file_system(source)
        }
    }

    /// Syncs a source file outside the store. Errors are ignored, because some file systems don't support `fsync`.
    func syncSource(_ file: Int32) {
        _ = faultInjector?(.syncSource, "")
        fsync(file)
    }

    /// Renames a synced temporary file into place. The caller must still sync the directory.
    func rename(_ temporary: String, to name: String) throws(StoreError) {
        try injectFault(.rename, name)
        guard renameat(root, temporary, root, name) == 0 else { throw error("rename", name, errno) }
    }

    func syncDirectory(_ name: String) throws(StoreError) {
        try injectFault(.syncDirectory, name)
        let fd = openat(root, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        guard fd >= 0 else { throw error("open", name, errno) }
        let directory = OwnedFile(fd)
        guard fsync(directory.fd) == 0 else { throw error("sync", name, errno) }
    }

    /// Removes a file. Does nothing if there is none.
    func remove(_ name: String) throws(StoreError) {
        try injectFault(.remove, name)
        if unlinkat(root, name, 0) != 0, errno != ENOENT { throw error("remove", name, errno) }
    }

    /// Creates or replaces a file atomically and durably.
    func writeAtomically(_ name: String, in directory: String, with bytes: [UInt8]) throws(StoreError) {
        try writeAtomically(name, in: directory) { file throws(StoreError) in try write(bytes, to: file) }
    }

    /// Creates or replaces a file atomically and durably. `fill` writes its content.
    func writeAtomically(
        _ name: String, in directory: String, fill: (borrowing TemporaryFile) throws(StoreError) -> Void
    ) throws(StoreError) {
        let file = try createTemporary()
        do throws(StoreError) {
            try fill(file)
            try sync(file.name)
            try rename(file.name, to: name)
        } catch {
            try? remove(file.name)
            throw error
        }
        try syncDirectory(directory)
    }
}

/// A file in `tmp/` that is being written.
struct TemporaryFile: ~Copyable {
    let name: String
    let descriptor: OwnedFile
}
