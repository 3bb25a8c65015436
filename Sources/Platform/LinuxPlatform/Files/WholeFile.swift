internal import Glibc

/// Reads small files into memory.
public enum WholeFile {
    /// Reads at most `limit` bytes of the file.
    public static func read(_ path: String, limit: Int) throws(SystemError) -> [UInt8] {
        // O_NONBLOCK avoids waiting for a writer if the path is a FIFO.
        let file = try Descriptor(open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK), "read \(path)")
        return try read(file, as: path, limit: limit)
    }

    /// Reads at most `limit` bytes of an open file. `path` is used in error messages.
    public static func read(_ file: borrowing Descriptor, as path: String, limit: Int) throws(SystemError) -> [UInt8] {
        var bytes: [UInt8] = []
        var buffer = [UInt8](repeating: 0, count: 1 << 14)
        while bytes.count < limit {
            let count = Glibc.read(file.rawValue, &buffer, min(buffer.count, limit - bytes.count))
            guard count >= 0 else { throw .fromErrno("read \(path)") }
            if count == 0 { break }
            bytes += buffer.prefix(count)
        }
        return bytes
    }
}
