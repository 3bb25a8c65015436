internal import CLinux
internal import Glibc
internal import Synchronization

/// A step of a write. A test may make any of them fail.
enum StoreOperation: Equatable, Sendable {
    case create, write, sync, rename, syncDirectory, remove, makeDirectory, read, syncSource, writeOut
}

/// Answers with the number of the error that a step on a path is to fail with; nil lets it happen.
typealias StoreFaultInjector = @Sendable (StoreOperation, String) -> Int32?

/// The store's directory, held open, and the few ways in which files in it change. Paths are relative to it.
///
/// A file comes to be in one way only: written under a name in `tmp/`, synced, renamed to where it belongs, and that
/// directory synced. So at any instant, and after any crash, a file is there whole or not at all.
final class StoreDirectory: Sendable {
    let path: String
    private let root: Int32
    private let faultInjector: StoreFaultInjector?
    /// Held by whoever puts together or removes a release, so that one does not remove what another builds upon.
    let releasesLock = Mutex<Void>(())
    /// Held while the active release is chosen, so that none is removed in the moment in which it becomes active. Whoever
    /// holds both locks took `releasesLock` first.
    let activationLock = Mutex<Void>(())
    /// Releases that stay although nobody has listed them yet: somebody is about to publish them.
    let pinnedReleases = Mutex<Set<ReleaseID>>([])
    /// What must not be removed, although no release names it yet.
    let pinnedObjects = PinnedObjects()
    /// What is on its way in from other nodes.
    let transfers = Mutex(TransferRegistry())

    /// Several stores of one process may be open on one directory.
    private static let temporaryFileCounter = Atomic<UInt64>(0)

    init(_ path: String, faultInjector: StoreFaultInjector?) throws(StoreError) {
        self.path = path
        self.faultInjector = faultInjector
        try Self.createDirectories(path)
        root = Glibc.open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard root >= 0 else { throw StoreError("open", path, code: errno) }
    }

    /// Opens the directory of a store for reading alone; nil where there is none.
    init?(existing path: String) {
        self.path = path
        faultInjector = nil
        root = Glibc.open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        if root < 0 { return nil }
    }

    deinit {
        // Else a child of this very process has the lock, too, until it runs its program.
        _ = flock(root, LOCK_UN)
        close(root)
    }

    private static func createDirectories(_ path: String) throws(StoreError) {
        var partialPath = path.hasPrefix("/") ? "" : "."
        for component in path.split(separator: "/") {
            partialPath += "/" + component
            if mkdir(partialPath, 0o755) != 0, errno != EEXIST {
                // An existing parent may refuse: only the last component decides.
                let code = errno
                if access(partialPath, F_OK) != 0 { throw StoreError("create the directory", partialPath, code: code) }
            }
        }
    }

    /// Whether no one else has this store open. From now on, we have.
    func lockAndCheckSoleUser() -> Bool {
        let isSoleUser = flock(root, LOCK_EX | LOCK_NB) == 0
        // Whoever has it for himself has it for a moment.
        _ = flock(root, LOCK_SH)
        return isSoleUser
    }

    func error(_ operation: String, _ name: String, _ code: ErrnoError) -> StoreError {
        StoreError(operation, path + "/" + name, code: code.rawValue)
    }

    private func injectFault(_ operation: StoreOperation, _ name: String) throws(StoreError) {
        if let code = faultInjector?(operation, name) { throw error("\(operation)", name, ErrnoError(code)) }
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
        throw error("open", name, ErrnoError(errno))
    }

    /// The size of a regular file in bytes; nil when there is none.
    func size(of name: String) throws(StoreError) -> UInt64? { try size(ofFile: Array(name.utf8CString)) }

    /// The same for a path that ends with a zero byte.
    func size(ofFile name: [CChar]) throws(StoreError) -> UInt64? {
        var status = stat()
        if fstatat(root, name, &status, AT_SYMLINK_NOFOLLOW) == 0 {
            return status.st_mode & S_IFMT == S_IFREG ? UInt64(status.st_size) : nil
        }
        if errno == ENOENT { return nil }
        let code = ErrnoError(errno)
        throw error("check", String(decoding: name.dropLast().map(UInt8.init(bitPattern:)), as: UTF8.self), code)
    }

    /// All bytes of a file; nil when there is none. A file of more than `limit` bytes is damaged.
    func read(_ name: String, limit: UInt64, fromDisk: Bool = false) throws(StoreError) -> [UInt8]? {
        guard let file = try open(name) else { return nil }
        let size: UInt64
        switch file.status() {
        case .success(let status): size = UInt64(status.st_size)
        case .failure(let code): throw error("check", name, code)
        }
        guard size <= limit else { throw .fileCorrupt(path: path + "/" + name) }
        if fromDisk { _ = posix_fadvise(file.fd, 0, 0, POSIX_FADV_DONTNEED) }
        switch readBytes(file.fd, count: Int(size)) {
        case .success(let bytes): return bytes
        case .failure(let code): throw error("read", name, code)
        }
    }

    /// The names in a directory, in order; empty when there is no such directory.
    func names(in directory: String) throws(StoreError) -> [String] {
        let fd = openat(root, directory, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        guard fd >= 0 else {
            if errno == ENOENT { return [] }
            throw error("open", directory, ErrnoError(errno))
        }
        let opened = OwnedFile(fd)
        switch DirectoryListing.read(opened) {
        // Whatever is not UTF-8 is not ours.
        case .success(let names): return (0..<names.count).compactMap { names[$0] }
        case .failure(let code): throw error("list", directory, code)
        }
    }
}

// Writing.
extension StoreDirectory {
    /// Makes a directory of the store, durably. Does nothing if it is there.
    func makeDirectory(_ name: String, in parent: String) throws(StoreError) {
        try injectFault(.makeDirectory, name)
        if mkdirat(root, name, 0o755) == 0 { return try syncDirectory(parent) }
        if errno != EEXIST { throw error("create the directory", name, ErrnoError(errno)) }
    }

    /// Makes an empty temporary file.
    func createTemporary() throws(StoreError) -> TemporaryFile {
        let number = Self.temporaryFileCounter.add(1, ordering: .relaxed).newValue
        let name = "tmp/\(getpid())-\(number)"
        try injectFault(.create, name)
        let descriptor = openat(root, name, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0o644)
        guard descriptor >= 0 else { throw error("create", name, ErrnoError(errno)) }
        return TemporaryFile(name: name, descriptor: OwnedFile(descriptor))
    }

    func write(_ bytes: UnsafeRawBufferPointer, to file: borrowing TemporaryFile) throws(StoreError) {
        try injectFault(.write, file.name)
        if case .failure(let code) = writeAll(file.descriptor.fd, bytes) { throw error("write", file.name, code) }
    }

    /// Writes at this place of a file that is written in parts, in any order.
    func write(_ bytes: UnsafeRawBufferPointer, to file: borrowing TemporaryFile, at offset: UInt64) throws(StoreError)
    {
        try injectFault(.write, file.name)
        if case .failure(let code) = writeAll(file.descriptor.fd, bytes, at: offset) {
            throw error("write", file.name, code)
        }
    }

    /// Makes a temporary file's bytes durable, also when it is closed by now.
    func sync(_ name: String) throws(StoreError) {
        guard let file = try open(name) else { throw error("sync", name, ErrnoError(ENOENT)) }
        try injectFault(.sync, name)
        guard fsync(file.fd) == 0 else { throw error("sync", name, ErrnoError(errno)) }
    }

    /// Has the system write out all that it holds back for the store's file system, in the order it likes best, and for that
    /// of `source`. Others are left alone: somebody else may be writing gigabytes there. Each file is to be synced by itself
    /// after that, for only so are errors reported, but then has nothing left to write.
    func syncFileSystems(with source: Int32?) {
        _ = faultInjector?(.writeOut, ".")
        _ = bramble_sync_file_system(root)
        var (own, other) = (stat(), stat())
        if let source, fstat(root, &own) == 0, fstat(source, &other) == 0, own.st_dev != other.st_dev {
            _ = bramble_sync_file_system(source)
        }
    }

    /// Makes a file durable that is not the store's own. That some file systems can't is no reason not to read it.
    func syncSource(_ file: Int32) {
        _ = faultInjector?(.syncSource, "")
        fsync(file)
    }

    /// Moves a synced temporary file to where it belongs. The directory is still to be synced.
    func rename(_ temporary: String, to name: String) throws(StoreError) {
        try injectFault(.rename, name)
        guard renameat(root, temporary, root, name) == 0 else { throw error("rename", name, ErrnoError(errno)) }
    }

    func syncDirectory(_ name: String) throws(StoreError) {
        try injectFault(.syncDirectory, name)
        let fd = openat(root, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        guard fd >= 0 else { throw error("open", name, ErrnoError(errno)) }
        let directory = OwnedFile(fd)
        guard fsync(directory.fd) == 0 else { throw error("sync", name, ErrnoError(errno)) }
    }

    /// Removes a file. Does nothing if there is none.
    func remove(_ name: String) throws(StoreError) {
        try injectFault(.remove, name)
        if unlinkat(root, name, 0) != 0, errno != ENOENT { throw error("remove", name, ErrnoError(errno)) }
    }

    /// Writes a whole file in place of an earlier one, if any; old or new, never a mixture.
    func writeAtomically(_ name: String, in directory: String, with bytes: [UInt8]) throws(StoreError) {
        let file = try createTemporary()
        do throws(StoreError) {
            try bytes.withUnsafeBufferPointer { bytes throws(StoreError) in
                try write(UnsafeRawBufferPointer(bytes), to: file)
            }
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
