internal import Glibc

/// Reads files that are small.
public enum WholeFile {
    /// The file's bytes, `limit` at most.
    public static func read(_ path: String, limit: Int) throws(SystemError) -> [UInt8] {
        // Not to wait for a writer, should the path be a pipe.
        let file = try Descriptor(open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK), "read \(path)")
        return try read(file, as: path, limit: limit)
    }

    /// The bytes of an open file, `limit` at most.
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
