internal import Glibc
internal import LinuxPlatform

/// A temporary folder of this process, in `TMPDIR` or `/var/tmp`, because `/tmp` is often in memory.
///
/// The owner removes it on exit. If the process is killed, the next process removes it.
struct TemporaryFolder: Sendable {
    let path: String

    /// Creates a folder whose name starts with `name`.
    init(_ name: String) throws(SystemError) {
        let parent = getenv("TMPDIR").map { String(cString: $0) } ?? "/var/tmp"
        Self.removeStaleFolders(parent, name)
        var template = Array("\(parent)/\(name)-\(getpid())-XXXXXX".utf8CString)
        guard mkdtemp(&template) != nil else {
            let code = errno
            throw SystemError(operation: "make a folder in \(parent)", code: code)
        }
        path = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }

    func remove() { Self.remove(path) }

    /// Removes this user's folders whose process no longer exists.
    private static func removeStaleFolders(_ parent: String, _ name: String) {
        for entry in listEntries(in: parent) {
            let parts = entry.dropFirst(name.utf8.count).split(separator: "-")
            guard entry.hasPrefix(name + "-"), parts.count == 2, let process = pid_t(parts[0]), process > 0,
                kill(process, 0) != 0, errno == ESRCH
            else { continue }
            var status = stat()
            let path = "\(parent)/\(entry)"
            if lstat(path, &status) == 0, status.st_uid == geteuid(), status.st_mode & S_IFMT == S_IFDIR {
                remove(path)
            }
        }
    }

    /// Removes a tree recursively, without following symlinks.
    private static func remove(_ path: String) {
        guard unlink(path) != 0, errno == EISDIR || errno == EPERM else { return }
        for name in listEntries(in: path) { remove("\(path)/\(name)") }
        rmdir(path)
    }

    private static func listEntries(in path: String) -> [String] {
        guard let folder = opendir(path) else { return [] }
        defer { closedir(folder) }
        var names: [String] = []
        while let entry = readdir(folder) {
            let name = withUnsafePointer(to: &entry.pointee.d_name) {
                $0.withMemoryRebound(to: CChar.self, capacity: 256) { String(cString: $0) }
            }
            if name != ".", name != ".." { names.append(name) }
        }
        return names
    }
}
