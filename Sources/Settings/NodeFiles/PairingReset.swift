internal import Glibc
internal import LinuxPlatform

/// Tells the owner's removal of the files `pairing` and `keys` from damage, which would be repaired from the copies.
///
/// A file system check only removes files between two boots. So the file `last-boot` has the ID of the last boot in which
/// the daemon has started, and a removal within that boot is deliberate.
public struct PairingReset: Sendable {
    private let directory: String
    private let bootID: [UInt8]

    /// Nil unless the service manager has passed the boot's ID.
    public init?(_ files: NodeFiles) {
        guard let id = getenv("BRAMBLE_BOOT_ID") else { return nil }
        (directory, bootID) = (files.directory, Array(String(cString: id).utf8))
    }

    private var path: String { directory + "/last-boot" }
    private var isSameBoot: Bool { (try? WholeFile.read(path, limit: 256)) == bootID }

    /// Removes the copies too, if the owner has removed both files. Call it before the repair.
    public func applyIfRequested() throws(NodeFilesError) {
        let files = [StateFile(.keys, in: directory), StateFile(.pairing, in: directory)]
        guard isSameBoot, files.allSatisfy({ access($0.path, F_OK) != 0 && errno == ENOENT }) else { return }
        for file in files where file.exists { try file.remove() }
    }

    /// Records that the files are intact in this boot. If that fails, a removal counts as damage.
    public func recordBoot() { if !isSameBoot { try? AtomicFile.write(bootID, to: path) } }
}
