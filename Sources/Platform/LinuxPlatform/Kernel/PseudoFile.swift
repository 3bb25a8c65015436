internal import Glibc

/// Reads and writes small files in sysfs and procfs.
enum PseudoFile {
    /// Returns the first 4,096 bytes as text.
    static func read(_ path: String) throws(SystemError) -> String {
        let file = try Descriptor(open(path, O_RDONLY | O_CLOEXEC), "read \(path)")
        var buffer = [UInt8](repeating: 0, count: 4096)
        let count = file.read(into: &buffer)
        guard count >= 0 else { throw .fromErrno("read \(path)") }
        return String(decoding: buffer.prefix(count), as: UTF8.self)
    }

    /// Writes the text in a single write(2) call, as sysfs requires.
    static func write(_ text: String, to path: String) throws(SystemError) {
        let advice = "Allow the service to write there."
        let descriptor = open(path, O_WRONLY | O_TRUNC | O_CLOEXEC)
        guard descriptor >= 0 else { throw .fromErrno("write \(path)") { $0 == EACCES ? advice : nil } }
        let file = Descriptor(owning: descriptor)
        guard file.writeAll(Array(text.utf8)) else { throw .fromErrno("write \(path)") }
    }
}
