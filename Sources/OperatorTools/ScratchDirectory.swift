internal import Glibc
internal import LinuxPlatform
internal import Synchronization

/// A private temporary directory that is deleted when this object is deinitialized.
final class ScratchDirectory: Sendable {
    let path: String
    private let isRemoved = Mutex(false)

    /// Creates the directory in `TMPDIR`, or else in `/tmp`.
    init() throws(SystemError) {
        let configured = TerminalInfo.environmentVariable("TMPDIR") ?? ""
        let parent = configured.hasPrefix("/") ? configured : "/tmp"
        var template = Array("\(parent)/bramble-XXXXXX".utf8CString)
        guard mkdtemp(&template) != nil else {
            let code = errno
            throw SystemError(operation: "make a folder in \(parent)", code: code)
        }
        path = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }

    deinit { remove() }

    /// The path of a file in this directory.
    func filePath(_ name: String) -> String { "\(path)/\(name)" }

    /// Deletes the directory and its contents now, for a process that exits before `deinit` runs.
    func remove() {
        isRemoved.withLock { isRemoved in
            guard !isRemoved else { return }
            isRemoved = true
            // Rename it first, because another thread may still be writing into it.
            let renamed = path + ".removed"
            try? ChildProcess.run(["/usr/bin/rm", "-rf", "--", rename(path, renamed) == 0 ? renamed : path])
        }
    }
}
