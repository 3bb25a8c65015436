internal import Glibc
internal import LinuxPlatform

/// A small file in the data directory that is replaced atomically: temporary file, fsync, rename.
struct NodeFile {
    let path: String
    private let directory: String

    init(_ name: String, in directory: String) {
        (path, self.directory) = (directory + "/" + name, directory)
    }

    var exists: Bool { access(path, F_OK) == 0 }

    /// Reads the file as text; nil if it doesn't exist.
    func read() throws(NodeFilesError) -> String? {
        try readBytes().map { String(decoding: $0, as: UTF8.self) }
    }

    func readBytes() throws(NodeFilesError) -> [UInt8]? {
        do throws(SystemError) {
            return try WholeFile.read(path, limit: .max)
        } catch {
            if error.code == ENOENT { return nil }
            throw .system(error.operation, error.code)
        }
    }

    func write(_ text: String, mode: mode_t = 0o640) throws(NodeFilesError) {
        try write(Array(text.utf8), mode: mode)
    }

    func write(_ bytes: [UInt8], mode: mode_t) throws(NodeFilesError) {
        let temporary = path + ".new"
        let file = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode)
        guard file >= 0 else { throw .fromErrno("write \(temporary)") }
        let written = Glibc.write(file, bytes, bytes.count)
        // A short write sets no errno; it means that the disk is full.
        let failure = written < 0 ? errno : written < bytes.count ? ENOSPC : fsync(file) != 0 ? errno : 0
        close(file)
        guard failure == 0 else {
            unlink(temporary)
            throw .system("write \(path)", failure)
        }
        guard rename(temporary, path) == 0 else { throw .fromErrno("replace \(path)") }
        try syncDirectory()
    }

    /// Appends to the existing file, without fsync.
    func append(_ bytes: [UInt8]) throws(NodeFilesError) {
        let file = open(path, O_WRONLY | O_APPEND | O_CLOEXEC)
        guard file >= 0 else { throw .fromErrno("write \(path)") }
        defer { close(file) }
        let written = Glibc.write(file, bytes, bytes.count)
        let code = written < 0 ? errno : ENOSPC
        guard written == bytes.count else { throw .system("write \(path)", code) }
    }

    /// Overwrites the file in place, padded with newlines to its old length.
    ///
    /// A full disk has no space for a temporary file, and a node that can't increment its boot counter can't serve. The
    /// file must fit in one sector, which an SD card writes atomically.
    func overwrite(with text: String) throws(NodeFilesError) {
        let file = open(path, O_WRONLY | O_CLOEXEC)
        guard file >= 0 else { throw .fromErrno("write \(path)") }
        defer { close(file) }
        let length = max(Int(lseek(file, 0, Int32(SEEK_END))), text.utf8.count)
        let bytes = Array(text.utf8) + [UInt8](repeating: UInt8(ascii: "\n"), count: length - text.utf8.count)
        let written = pwrite(file, bytes, length, 0)
        if (0..<length).contains(written) { throw .system("write \(path)", ENOSPC) }
        guard written == length, fsync(file) == 0 else { throw .fromErrno("write \(path)") }
    }

    func remove() throws(NodeFilesError) {
        guard unlink(path) == 0 || errno == ENOENT else { throw .fromErrno("remove \(path)") }
        try syncDirectory()
    }

    /// Makes a rename or removal of the file durable.
    func syncDirectory() throws(NodeFilesError) {
        let folder = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard folder >= 0 else { throw .fromErrno("sync \(directory)") }
        defer { close(folder) }
        guard fsync(folder) == 0 else { throw .fromErrno("sync \(directory)") }
    }
}
