internal import Archives
internal import Backups
internal import Glibc
internal import Releases

/// The file of a restore, as a descriptor of a file, a pipe or a socket. Calls block.
struct RestoreInput {
    /// The caller keeps it open.
    let descriptor: Int32
    /// Whether the client still waits for the answer.
    let isWanted: @Sendable () -> Bool

    private static let chunkSize = 64 << 10
    /// How many bytes tell a backup from a tar.
    private static let prefixSize = 64
    private static let pollMilliseconds: Int32 = 250

    /// Reads a backup, or the tar of a data folder. `key` is only called for a backup.
    func read(into stager: ObjectStager, of store: ObjectStore, key: () throws -> RecoveryKey) async throws
        -> SavedCluster
    {
        var prefix: [UInt8] = []
        while prefix.count < Self.prefixSize, let more = try next(limit: Self.prefixSize - prefix.count) {
            prefix += more
        }
        guard AgeEnvelope.isEncrypted(prefix) else {
            guard !prefix.isEmpty else { throw ArchiveError.empty }
            var reader = DataFolderStager(stager)
            return try reader.read(
                try TarSplitter(descriptor, after: prefix) { [isWanted] in !Task.isCancelled && isWanted() })
        }
        var reader = BackupStager(stager, store: store)
        return try await reader.read(with: try key()) {
            defer { prefix = [] }
            return prefix.isEmpty ? try next(limit: Self.chunkSize) : prefix
        }
    }

    /// Returns the next bytes; nil at the end.
    private func next(limit: Int) throws(ArchiveError) -> [UInt8]? {
        var buffer = [UInt8](repeating: 0, count: limit)
        while !Task.isCancelled, isWanted() {
            var request = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
            guard poll(&request, 1, Self.pollMilliseconds) > 0 else { continue }
            let count = Glibc.read(descriptor, &buffer, limit)
            if count >= 0 { return count == 0 ? nil : Array(buffer[..<count]) }
            guard errno == EINTR || errno == EAGAIN else { throw .unreadable(code: errno) }
        }
        throw .importFailed(.cancelled)
    }
}
