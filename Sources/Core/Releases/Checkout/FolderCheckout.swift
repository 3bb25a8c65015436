internal import CLinux
internal import Glibc
internal import SystemPackage

/// Updates a folder to match a release, file by file, without overwriting local changes.
///
/// The *base* is the folder's state at its last publish or checkout. Files that are in neither the release nor the base
/// are left alone. Nothing is written through a symbolic link.
public struct FolderCheckout: ~Copyable {
    /// Identifies the placeholder site in a new node's folder, whose files a checkout may replace or delete.
    public struct Placeholder: Sendable {
        let indexPageHashes: Set<ObjectID>
        let files: Set<String>

        /// Creates the description. If a folder's `index.html` has one of these hashes, `files` count as placeholder
        /// files.
        public init(indexPageHashes: Set<ObjectID>, files: Set<String>) {
            (self.indexPageHashes, self.files) = (indexPageHashes, files)
        }
    }

    /// A summary of the changes that a checkout made.
    public struct Outcome: Codable, Hashable, Sendable {
        /// The number of files created or updated.
        public var written = 0
        /// The number of files deleted.
        public var removed = 0
        /// The number of files kept although they differ from the release.
        public var kept = 0
        /// The paths of the first 20 kept files.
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
    /// The placeholder files that the release has not replaced so far. `finish()` deletes them.
    private var placeholderFiles: Set<String>
    /// Paths that go through a symbolic link. They are compared at the end, because the checkout may still change their
    /// targets.
    private var deferredSymlinks: [(path: String, object: ObjectID?)] = []
    private var buffer = [UInt8](repeating: 0, count: chunkBytes)
    private var outcome = Outcome()

    /// A hidden name, so that it can't collide with a site's file.
    private static let temporaryName = ".bramble-checkout"

    /// Opens the folder, creating it if needed. With `isForced`, local changes are overwritten too.
    public init(_ folder: String, isForced: Bool, placeholder: Placeholder) throws(CheckoutError) {
        guard mkdir(folder, 0o755) == 0 || errno == EEXIST else { throw CheckoutError(folder, errno) }
        self.init(folder, try Self.open(folder), isForced: isForced)
        let indexPage = indexPageHash()
        if let indexPage, placeholder.indexPageHashes.contains(indexPage) { self.placeholderFiles = placeholder.files }
    }

    private init(_ folder: String, _ root: consuming OwnedFile, isForced: Bool) {
        var status = stat()
        fstat(root.fd, &status)
        owner = (status.st_uid, status.st_gid)
        (self.folder, self.isForced) = (folder, isForced)
        self.root = root
        self.placeholderFiles = []
    }

    /// Returns the hash of the folder's `index.html`; nil if it is missing or unreadable.
    private mutating func indexPageHash() -> ObjectID? {
        guard case .file(let indexPage) = OpenedEntry("index.html", in: root) else { return nil }
        return try? hash(indexPage, "index.html")
    }

    /// Writes, deletes or keeps one file. `file` is a descriptor with the content of `new`; the caller keeps ownership
    /// of it.
    public mutating func updateFile(
        _ path: String, base: ObjectID?, new: ObjectID?, file: Int32?
    ) throws(CheckoutError) {
        let components = path.split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        guard components.allSatisfy({ !["", ".", ".."].contains($0) }) else { throw CheckoutError(path, EINVAL) }
        let isPlaceholder = placeholderFiles.remove(path) != nil
        let local: ObjectID?
        switch openEntry(components) {
        case .file(let file): local = try hash(file, path)
        case .missing: local = nil
        case .symlink: return deferredSymlinks.append((path, new))
        // The path is taken by something that is not a regular file.
        case .directory: return outcome.recordConflict(path)
        case .skipped: return outcome.recordConflict(path)
        case .failed(let code): throw CheckoutError(path, code.rawValue)
        }
        switch CheckoutAction(base: base, local: local, new: new, isForced: isForced || isPlaceholder) {
        case .skip: return
        case .conflict: outcome.recordConflict(path)
        case .remove: try remove(components)
        case .write:
            guard let new, let file else { throw CheckoutError(path, EBADF) }
            try write(components, path, from: file, expecting: new)
            outcome.written += 1
        }
    }

    /// Completes the checkout after the last file and syncs the file system.
    public consuming func finish() throws(CheckoutError) -> Outcome {
        for name in placeholderFiles {
            guard case .file = OpenedEntry(name, in: root) else { continue }
            try remove([name])
        }
        for (path, object) in deferredSymlinks {
            let fd = openat(root.fd, path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC)
            let local = fd < 0 ? nil : try hash(OwnedFile(fd), path)
            if local != object { outcome.recordConflict(path) }
        }
        guard bramble_sync_file_system(root.fd) == 0 else { throw CheckoutError(folder, errno) }
        return outcome
    }

    // MARK: - File operations

    private static func open(_ folder: String) throws(CheckoutError) -> OwnedFile {
        let fd = Glibc.open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard fd >= 0 else { throw CheckoutError(folder, errno) }
        return OwnedFile(fd)
    }

    /// Opens the entry at a path without following symbolic links.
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

    /// Opens a file's parent directory, creating missing directories.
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

    /// Removes and counts a file, and removes any parent directories that become empty.
    private mutating func remove(_ components: [String]) throws(CheckoutError) {
        let path = components.joined(separator: "/")
        // No release has this file's build settings and comments, so it is only hidden from the next import.
        let result =
            path == "netlify.toml" ? renameat(root.fd, path, root.fd, ".netlify.toml.old") : unlinkat(root.fd, path, 0)
        guard result == 0 || errno == ENOENT else { throw CheckoutError(path, errno) }
        outcome.removed += 1
        for length in stride(from: components.count - 1, to: 0, by: -1) {
            guard unlinkat(root.fd, components.prefix(length).joined(separator: "/"), AT_REMOVEDIR) == 0 else { return }
        }
    }

    /// Atomically replaces a file with the content of `source`. Throws unless that content hashes to `object`.
    private mutating func write(
        _ components: [String], _ path: String, from source: Int32, expecting object: ObjectID
    ) throws(CheckoutError) {
        let directory = try openParent(of: components)
        let name = Self.temporaryName
        // Remove a leftover from an interrupted run.
        unlinkat(directory.fd, name, 0)
        let fd = openat(directory.fd, name, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0o644)
        guard fd >= 0 else { throw CheckoutError(path, errno) }
        let file = OwnedFile(fd)
        // New files belong to the folder's owner, so that the owner can edit them.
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

    /// Returns the hash of a file's content, or nil if it is not a regular file.
    private mutating func hash(_ file: consuming OwnedFile, _ path: String) throws(CheckoutError) -> ObjectID? {
        guard (try? file.status())?.type == .regular else { return nil }
        return try hashAndCopy(file.fd, path)
    }

    /// Reads a file to its end and returns its hash, copying it to `target` if given.
    private mutating func hashAndCopy(_ source: Int32, to target: Int32? = nil, _ path: String) throws(CheckoutError)
        -> ObjectID
    {
        var hash = StreamingHash()
        do {
            try buffer.withUnsafeMutableBytes { bytes in
                while case let count = try FileDescriptor(rawValue: source).read(into: bytes), count > 0 {
                    let chunk = UnsafeRawBufferPointer(rebasing: bytes[..<count])
                    hash.update(chunk)
                    if let target { try FileDescriptor(rawValue: target).writeAll(chunk) }
                }
            }
        } catch {
            throw CheckoutError(path, Errno(error).rawValue)
        }
        return ObjectID(hash.finish())
    }
}

/// A checkout failure. Files written before it are complete, and the next run continues from there.
public struct CheckoutError: Error, Equatable, Sendable, CustomStringConvertible {
    /// The file or folder that failed.
    public let path: String
    /// The `errno` value.
    public let code: Int32

    init(_ path: String, _ code: Int32) { (self.path, self.code) = (path, code) }

    /// A user-facing error message.
    public var description: String { "can't bring \(path) up to date: \(errnoDescription(code))" }
}
