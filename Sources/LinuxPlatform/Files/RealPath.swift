internal import Glibc

/// Where a path leads to.
public enum RealPath {
    /// The whole path, without links; the path as it is if there is nothing.
    public static func resolve(_ path: String) -> String {
        guard let real = realpath(path, nil) else { return path }
        defer { free(real) }
        return String(cString: real)
    }
}
