internal import Glibc

/// Directory operations.
public enum Directory {
    /// Creates a directory and its missing parents, like `mkdir -p`. Existing directories are left unchanged.
    public static func create(_ path: String, mode: UInt32 = 0o750) throws(SystemError) {
        var current = path.hasPrefix("/") ? "" : "."
        for part in path.split(separator: "/") {
            current += "/" + part
            if mkdir(current, mode) != 0, errno != EEXIST {
                throw .fromErrno("create the directory \(current)")
            }
        }
    }

    /// Lists the non-hidden entries in no particular order; empty if the directory cannot be read.
    public static func names(in directory: String) -> [String] {
        guard let stream = opendir(directory) else { return [] }
        defer { closedir(stream) }
        var names: [String] = []
        while let entry = readdir(stream) {
            let name = withUnsafeBytes(of: &entry.pointee.d_name) {
                String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self)
            }
            if !name.hasPrefix(".") { names.append(name) }
        }
        return names
    }

    /// The free bytes available to unprivileged users on the file system of `path`; nil if statvfs fails.
    public static func freeBytes(in path: String) -> UInt64? {
        var status = statvfs()
        guard statvfs(path, &status) == 0 else { return nil }
        let (bytes, overflow) = UInt64(status.f_bavail).multipliedReportingOverflow(by: UInt64(status.f_frsize))
        return overflow ? .max : bytes
    }
}
