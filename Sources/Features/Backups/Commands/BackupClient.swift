internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import OperatorTools
internal import SystemPackage

/// Gets a new backup from the local daemon, through its publish socket.
struct BackupClient: Sendable {
    private let path: String

    /// Creates a client for the daemon whose control socket is at `controlPath`.
    init(controlPath: String) { path = PublishSocket.path(forControlSocket: controlPath) }

    /// Writes a backup to a descriptor, which `name` names in errors. `onProgress` gets the bytes so far.
    func create(to destination: Int32, name: String, onProgress: (UInt64) -> Void)
        throws(PublishClient.Failure) -> CreatedBackupReport
    {
        let channel = try PublishClient.connect(to: path)
        var ends: [Int32] = [-1, -1]
        guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
            throw .failed("\(SystemError.fromErrno("make a socket"))")
        }
        defer { close(ends[0]) }
        // If this fails, the daemon's reply still says why.
        if let line = try? JSONCoding.string(BackupFileRequest()) { try? channel.send(line: line, with: ends[1]) }
        close(ends[1])
        let count: UInt64
        do { count = try Self.copy(from: ends[0], to: destination, onProgress: onProgress) } catch {
            throw .failed("\(name) can't be written: \(error). Choose another place.")
        }
        guard let line = try? channel.receiveLine() else {
            throw .unreachable("the daemon has stopped during the backup. Try again.")
        }
        let reply = try? JSONCoding.decode(BackupFileReply.self, from: line.utf8)
        if let reason = reply?.error { throw .failed(reason) }
        guard let report = reply?.backup, report.bytes == count else { throw PublishClient.Failure.malformedResponse }
        return report
    }

    private static func copy(from source: Int32, to destination: Int32, onProgress: (UInt64) -> Void) throws -> UInt64 {
        var buffer = [UInt8](repeating: 0, count: 256 << 10)
        var total: UInt64 = 0
        while true {
            let count = read(source, &buffer, buffer.count)
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { return total }
            try FileDescriptor(rawValue: destination).writeAll(buffer[..<count])
            total += UInt64(count)
            onProgress(total)
        }
    }
}
