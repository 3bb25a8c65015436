internal import Glibc
internal import LinuxPlatform

/// A nameless file that holds the engines until they are complete. Its methods block.
final class ScratchFile: Sendable {
    static let noRoom = DataFailure("This Pi has no room for the file. Free some space.")

    private let descriptor: Int32

    init() throws {
        let folder = try TemporaryFolder(forProcess: "bramble-engines")
        descriptor = open(folder.filePath("engines"), O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
        folder.remove()
    }

    deinit { close(descriptor) }

    func clear() { _ = ftruncate(descriptor, 0) }

    func append(_ bytes: [UInt8]) -> Bool { write(descriptor, bytes, bytes.count) == bytes.count }

    /// Returns nil if it has more than `limit` bytes.
    func contents(upTo limit: Int) -> [UInt8]? {
        var bytes = [UInt8](repeating: 0, count: limit + 1)
        let count = pread(descriptor, &bytes, bytes.count, 0)
        return (0...limit).contains(count) ? Array(bytes.prefix(count)) : nil
    }

    /// Passes a descriptor that reads from the start.
    func read<Value>(_ body: (Int32) async throws -> Value) async rethrows -> Value {
        defer { withExtendedLifetime(self) {} }
        lseek(descriptor, 0, SEEK_SET)
        return try await body(descriptor)
    }
}
