internal import Glibc

/// Explains how to get access to the daemon's control socket.
public enum SocketAccess {
    /// Advice for a user who was denied access to the socket at `path`. Never suggests joining root's group.
    public static func advice(_ path: String) -> String {
        var status = stat()
        guard stat(path, &status) == 0 else { return "Use sudo." }
        return advice(group: status.st_gid, name: getgrgid(status.st_gid).map { String(cString: $0.pointee.gr_name) })
    }

    static func advice(group: UInt32, name: String?) -> String {
        guard group != 0, let name else { return "Use sudo." }
        return "Use sudo, or add yourself to the group \(name): `sudo usermod -aG \(name) $USER`, then log in again."
    }
}
