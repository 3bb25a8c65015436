internal import Glibc
internal import LinuxPlatform
internal import Synchronization

/// A folder of a command's own, for files that it needs for a moment. It goes with this object.
final class ScratchDirectory: Sendable {
    /// Its path.
    let path: String
    private let isRemoved = Mutex(false)

    /// Makes it where people want such files (`TMPDIR`), or in `/tmp`.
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

    /// The path of a file in it.
    func filePath(_ name: String) -> String { "\(path)/\(name)" }

    /// Removes it with its files, for a program that ends before this object does.
    func remove() {
        isRemoved.withLock { isRemoved in
            guard !isRemoved else { return }
            isRemoved = true
            // Another thread may still be writing into it.
            let renamed = path + ".removed"
            try? ChildProcess.run(["/usr/bin/rm", "-rf", "--", rename(path, renamed) == 0 ? renamed : path])
        }
    }
}
