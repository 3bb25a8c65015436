internal import CLinux
internal import Glibc

/// Brings a folder up to date with a release, file by file, and loses nothing that somebody has changed in it.
///
/// Files that neither the release nor the base has are not touched, and links are not followed to write.
public struct FolderCheckout: ~Copyable {
    /// What a new node's folder has before anybody puts a site into it: all of that may go.
    public struct Placeholder: Sendable {
        let indexPageHashes: Set<ObjectID>
        let files: Set<String>

        /// A folder with one of these first pages has these files and no site.
        public init(indexPageHashes: Set<ObjectID>, files: Set<String>) {
            (self.indexPageHashes, self.files) = (indexPageHashes, files)
        }
    }

    /// What was done.
    public struct Outcome: Codable, Hashable, Sendable {
        /// How many files are new or have changed.
        public var written = 0
        /// How many are gone.
        public var removed = 0
        /// How many stayed although the release has something else.
        public var kept = 0
        /// The first of those.
        public var keptFiles: [String] = []

        mutating func recordConflict(_ path: String) {
            kept += 1
            if keptFiles.count < 20 { keptFiles.append(path) }
        }
    }

    private let folder: String
    private let root: OwnedFile
    private let owner: (user: uid_t, group: gid_t)
    private let isForced: Bool
    /// The files that came with the package and are still there.
    private var packaged: Set<String>
    /// What links lead to may change later on.
    private var deferredSymlinks: [(path: String, object: ObjectID?)] = []
    private var buffer = [UInt8](repeating: 0, count: chunkBytes)
    private var outcome = Outcome()

    /// Hidden, so that no site ever has it.
    private static let temporaryName = ".bramble-checkout"

    /// Opens the folder, or makes it. With `isForced`, what somebody has changed in it is replaced, too.
    public init(_ folder: String, isForced: Bool, packaged: Placeholder) throws(CheckoutError) {
        guard mkdir(folder, 0o755) == 0 || errno == EEXIST else { throw CheckoutError(folder, errno) }
        self.init(folder, try Self.open(folder), isForced: isForced)
        let first = indexPageHash()
        if let first, packaged.indexPageHashes.contains(first) { self.packaged = packaged.files }
    }

    private init(_ folder: String, _ root: consuming OwnedFile, isForced: Bool) {
        var status = stat()
        fstat(root.fd, &status)
        owner = (status.st_uid, status.st_gid)
        (self.folder, self.isForced) = (folder, isForced)
        self.root = root
        self.packaged = []
    }

    private mutating func indexPageHash() -> ObjectID? {
        guard case .file(let first) = OpenedEntry("index.html", in: root) else { return nil }
        return try? hash(first, "index.html")
    }

    /// Does what is to be done with one file. `file` has the content of `new`, and stays the caller's.
    public mutating func updateFile(
        _ path: String, base: ObjectID?, new: ObjectID?, file: Int32?
    ) throws(CheckoutError) {
        let components = path.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        guard components.allSatisfy({ !["", ".", ".."].contains($0) }) else { throw CheckoutError(path, EINVAL) }
        let isPackaged = packaged.remove(path) != nil
        let local: ObjectID?
        switch openEntry(components) {
        case .file(let file): local = try hash(file, path)
        case .missing: local = nil
        case .symlink: return deferredSymlinks.append((path, new))
        // Something else has its name.
        case .directory: return outcome.recordConflict(path)
        case .skipped: return outcome.recordConflict(path)
        case .failed(let code): throw CheckoutError(path, code.rawValue)
        }
        switch CheckoutAction(base: base, local: local, new: new, isForced: isForced || isPackaged) {
        case .skip: return
        case .conflict: outcome.recordConflict(path)
        case .remove:
            remove(components)
            outcome.removed += 1
        case .write:
            guard let new, let file else { throw CheckoutError(path, EBADF) }
            try write(components, path, from: file, expecting: new)
            outcome.written += 1
        }
    }

    /// All files have come. What was written is on the disk after that.
    public consuming func finish() throws(CheckoutError) -> Outcome {
        for name in packaged {
            guard case .file = OpenedEntry(name, in: root) else { continue }
            remove([name])
            outcome.removed += 1
        }
        for (path, object) in deferredSymlinks {
            let fd = openat(root.fd, path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC)
            let local = fd < 0 ? nil : try hash(OwnedFile(fd), path)
            if local != object { outcome.recordConflict(path) }
        }
        guard bramble_sync_file_system(root.fd) == 0 else { throw CheckoutError(folder, errno) }
        return outcome
    }

    // MARK: - The folder

    private static func open(_ folder: String) throws(CheckoutError) -> OwnedFile {
        let fd = Glibc.open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard fd >= 0 else { throw CheckoutError(folder, errno) }
        return OwnedFile(fd)
    }

    private borrowing func openEntry(_ components: [String]) -> OpenedEntry {
        var directory = OwnedFile(fcntl(root.fd, F_DUPFD_CLOEXEC, 0))
        for name in components.dropLast() {
            switch OpenedEntry(name, in: directory) {
            case .directory(let next): directory = next
            case .file: return .skipped(.special)
            case .symlink: return .symlink
            case .skipped(let reason): return .skipped(reason)
            case .missing: return .missing
            case .failed(let code): return .failed(code)
            }
        }
        return OpenedEntry(components[components.count - 1], in: directory)
    }

    /// The directory of a file, made if it is missing.
    private borrowing func openParent(of components: [String]) throws(CheckoutError) -> OwnedFile {
        var directory = OwnedFile(fcntl(root.fd, F_DUPFD_CLOEXEC, 0))
        for name in components.dropLast() {
            let isNew = mkdirat(directory.fd, name, 0o755) == 0
            let next = openat(directory.fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
            guard next >= 0 else { throw CheckoutError(components.joined(separator: "/"), errno) }
            directory = OwnedFile(next)
            if isNew { _ = fchown(directory.fd, owner.user, owner.group) }
        }
        return directory
    }

    /// Removes a file, and the directories that are empty then.
    private borrowing func remove(_ components: [String]) {
        for length in stride(from: components.count, to: 0, by: -1) {
            let path = components.prefix(length).joined(separator: "/")
            guard unlinkat(root.fd, path, length == components.count ? 0 : AT_REMOVEDIR) == 0 else { return }
        }
    }

    private mutating func write(
        _ components: [String], _ path: String, from source: Int32, expecting object: ObjectID
    ) throws(CheckoutError) {
        let directory = try openParent(of: components)
        let name = Self.temporaryName
        // What an earlier run has left.
        unlinkat(directory.fd, name, 0)
        let fd = openat(directory.fd, name, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0o644)
        guard fd >= 0 else { throw CheckoutError(path, errno) }
        let file = OwnedFile(fd)
        // Whoever may change the folder may change what comes into it.
        _ = fchown(file.fd, owner.user, owner.group)
        do throws(CheckoutError) {
            guard try hashAndCopy(source, to: file.fd, path) == object else { throw CheckoutError(path, EIO) }
            guard renameat(directory.fd, name, directory.fd, components[components.count - 1]) == 0 else {
                throw CheckoutError(path, errno)
            }
        } catch {
            unlinkat(directory.fd, name, 0)
            throw error
        }
    }

    /// What is in a file; nil if it is none.
    private mutating func hash(_ file: consuming OwnedFile, _ path: String) throws(CheckoutError) -> ObjectID? {
        guard case .success(let status) = file.status(), status.st_mode & S_IFMT == S_IFREG else { return nil }
        return try hashAndCopy(file.fd, path)
    }

    /// Reads a file to its end, into another one if there is one.
    private mutating func hashAndCopy(_ source: Int32, to target: Int32? = nil, _ path: String) throws(CheckoutError)
        -> ObjectID
    {
        var hash = StreamingHash()
        let result = buffer.withUnsafeMutableBytes { bytes -> Result<Void, ErrnoError> in
            while true {
                switch readChunk(source, into: bytes) {
                case .failure(let code): return .failure(code)
                case .success(0): return .success(())
                case .success(let count):
                    let chunk = UnsafeRawBufferPointer(rebasing: bytes[..<count])
                    hash.update(chunk)
                    if let target, case .failure(let code) = writeAll(target, chunk) { return .failure(code) }
                }
            }
        }
        if case .failure(let code) = result { throw CheckoutError(path, code.rawValue) }
        return ObjectID(hash.finish())
    }
}

/// Why a folder could not be brought up to date. What came before is whole, and another run goes on from there.
public struct CheckoutError: Error, Equatable, Sendable, CustomStringConvertible {
    /// The file, or the folder.
    public let path: String
    /// The number of the system's error.
    public let code: Int32

    init(_ path: String, _ code: Int32) { (self.path, self.code) = (path, code) }

    /// What happened, for people.
    public var description: String { "can't bring \(path) up to date: \(errnoDescription(code))" }
}
