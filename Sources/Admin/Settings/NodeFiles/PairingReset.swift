internal import Glibc
internal import LinuxPlatform

/// Tells the owner's removal of the files `pairing` and `keys` from damage, which would be repaired from the copies.
///
/// A file system check only removes files between two boots. So a clean stop leaves the file `stopped`, with the boot's
/// ID if the service manager has passed it. A removal between that stop and a start in the same boot is deliberate.
public struct PairingReset: Sendable {
    private let directory: String
    private let mark = Array("boot \(getenv("BRAMBLE_BOOT_ID").map { String(cString: $0) } ?? "")\n".utf8)

    /// Creates the check for a node's files.
    public init(_ files: NodeFiles) { directory = files.directory }

    private var path: String { directory + "/stopped" }

    /// Removes the copies too, if the owner has removed both files. Call it before the repair.
    public func applyIfRequested() throws(NodeFilesError) {
        defer { unlink(path) }
        let files = [StateFile(.keys, in: directory), StateFile(.pairing, in: directory)]
        guard (try? WholeFile.read(path, limit: 256)) == mark, files.last?.exists == true,
            files.allSatisfy({ access($0.path, F_OK) != 0 && errno == ENOENT })
        else { return }
        for file in files where file.exists { try file.remove() }
    }

    /// Records that the daemon stops with intact files. If that fails, a removal counts as damage.
    public func recordStop() { try? AtomicFile.write(mark, to: path) }
}
