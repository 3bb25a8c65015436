internal import Glibc
internal import Synchronization
internal import SystemPackage

/// A private temporary folder that is deleted when this object is deinitialized.
public final class TemporaryFolder: Sendable {
    /// The folder's path.
    public let path: String
    private let isReleased = Mutex(false)

    /// Creates a folder for a short-lived command, in `TMPDIR` or else in `/tmp`.
    public convenience init() throws(SystemError) {
        let configured = Self.configuredParent ?? ""
        try self.init(in: configured.hasPrefix("/") ? configured : "/tmp", prefix: "bramble")
    }

    /// Creates a folder for a long-running process, in `TMPDIR` or else in `/var/tmp`, because `/tmp` is often in
    /// memory. If the process is killed, the next one that uses the same `name` removes the folder.
    public convenience init(forProcess name: String) throws(SystemError) {
        let parent = Self.configuredParent ?? "/var/tmp"
        Self.removeStaleFolders(in: parent, name: name)
        try self.init(in: parent, prefix: "\(name)-\(getpid())")
    }

    private init(in parent: String, prefix: String) throws(SystemError) {
        var template = Array("\(parent)/\(prefix)-XXXXXX".utf8CString)
        guard mkdtemp(&template) != nil else {
            let code = errno
            throw SystemError(operation: "make a folder in \(parent)", code: code)
        }
        path = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }

    deinit { remove() }

    /// The path of a file in this folder.
    public func filePath(_ name: String) -> String { "\(path)/\(name)" }

    /// Leaves the folder on the disk for good.
    public func keep() { isReleased.withLock { $0 = true } }

    /// Deletes the folder and its contents now, for a process that exits before `deinit` runs.
    public func remove() {
        isReleased.withLock { isReleased in
            guard !isReleased else { return }
            isReleased = true
            // Rename it first, because another thread may still be writing into it.
            let renamed = path + ".removed"
            let target = rename(path, renamed) == 0 ? renamed : path
            Self.removeTree(Array(target.utf8CString), in: AT_FDCWD)
        }
    }

    private static var configuredParent: String? { getenv("TMPDIR").map { String(cString: $0) } }

    /// Removes this user's folders whose process no longer exists.
    private static func removeStaleFolders(in parent: String, name: String) {
        for entry in Directory.names(in: parent) {
            let parts = entry.dropFirst(name.utf8.count).split(separator: "-")
            guard entry.hasPrefix(name + "-"), parts.count == 2, let process = pid_t(parts[0]), process > 0,
                kill(process, 0) != 0, errno == ESRCH
            else { continue }
            let path = "\(parent)/\(entry)"
            let status = try? Stat(path, followTargetSymlink: false)
            if status?.userID == UserID(geteuid()), status?.type == .directory {
                removeTree(Array(path.utf8CString), in: AT_FDCWD)
            }
        }
    }

    /// Removes a tree without following symbolic links. Names are C strings, because they need not be valid UTF-8.
    private static func removeTree(_ name: [CChar], in parent: Int32) {
        guard unlinkat(parent, name, 0) != 0, errno == EISDIR || errno == EPERM else { return }
        defer { unlinkat(parent, name, AT_REMOVEDIR) }
        let descriptor = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
        guard descriptor >= 0 else { return }
        guard let stream = fdopendir(descriptor) else {
            close(descriptor)
            return
        }
        defer { closedir(stream) }
        var children: [[CChar]] = []
        while let entry = readdir(stream) {
            let child = withUnsafeBytes(of: &entry.pointee.d_name) { Array($0.prefix { $0 != 0 }) }
            if child.elementsEqual(".".utf8) || child.elementsEqual("..".utf8) { continue }
            children.append(child.map { CChar(truncatingIfNeeded: $0) } + [0])
        }
        for child in children { removeTree(child, in: descriptor) }
    }
}
