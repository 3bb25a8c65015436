internal import Glibc

/// A wrapper around realpath(3).
public enum RealPath {
    /// Returns the absolute path with symbolic links resolved, or `path` unchanged if it cannot be resolved.
    public static func resolve(_ path: String) -> String {
        guard let real = realpath(path, nil) else { return path }
        defer { free(real) }
        return String(cString: real)
    }
}
