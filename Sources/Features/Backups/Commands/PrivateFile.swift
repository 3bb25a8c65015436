internal import Glibc
internal import LinuxPlatform

/// A file that only its owner can read, and that gets its name once it is complete and on the disk.
struct PrivateFile: Sendable {
    /// The descriptor to write to.
    var descriptor: Int32 { file.descriptor }
    private let file: AtomicFile

    /// Creates a temporary file next to `path`. Throws if something other than a regular file has that name.
    init(_ path: String) throws(SystemError) {
        var status = stat()
        // A rename would replace a device or a link, instead of writing to it.
        if lstat(path, &status) == 0, status.st_mode & S_IFMT != S_IFREG {
            throw SystemError(
                operation: "replace \(path)", code: status.st_mode & S_IFMT == S_IFDIR ? EISDIR : EEXIST,
                advice: "It isn't a plain file. Write the name of a new file.")
        }
        let temporary = "\(path.parentDirectory)/.bramble-\(String(UInt64.random(in: 0 ... .max), radix: 36)).part"
        do throws(SystemError) { file = try AtomicFile(path, temporary: temporary) } catch {
            throw SystemError(
                operation: "make \(path)", code: error.code, advice: "Choose a folder that you can write to.")
        }
    }

    /// Syncs the file and gives it its name, in place of a file that has it.
    func commit() throws(SystemError) {
        try file.finish()
        try file.commit()
    }

    /// Deletes the file unless it was committed. Safe to call from any thread.
    func discard() { file.discard() }
}
