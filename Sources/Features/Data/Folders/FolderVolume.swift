internal import Glibc
internal import LinuxPlatform
internal import Wire

/// This node's volume of one folder, through the commands of `data/folders.sh`.
struct FolderVolume: Sendable {
    let app: String

    private static let folder = "\(DataHelper.folder)/folders"

    /// The apps that only run here while this node has their lease.
    static var followers: [String] { apps(withSuffix: ".follows") }
    /// The apps that have a volume here.
    static var stored: [String] { apps(withSuffix: ".btrfs") }

    private static func apps(withSuffix suffix: String) -> [String] {
        Directory.names(in: folder).filter { $0.hasSuffix(suffix) }.map { String($0.dropLast(suffix.count)) }
    }

    /// Whether the fence lets the app use the live folder.
    var isOpen: Bool { access("/run/bramble-data/\(app).leased", F_OK) == 0 }

    /// Returns a command's line.
    func command(_ verb: String, _ arguments: (any CustomStringConvertible)?...) -> String { line(verb, arguments) }

    /// Copying a state folder can take long.
    func call(_ verb: String, _ arguments: (any CustomStringConvertible)?...) async throws(DataFailure) {
        try await DataHelper.call(line(verb, arguments), timeout: .seconds(verb == "open" ? 3600 : 120))
    }

    private func line(_ verb: String, _ arguments: [(any CustomStringConvertible)?]) -> String {
        (["folder", verb, app] + arguments.compactMap { $0?.description }).joined(separator: " ")
    }

    /// - Parameter maxBytes: The size limit.
    func list(maxBytes: UInt64 = .max) async throws(DataFailure) -> FolderCopy {
        var copy = FolderCopy()
        for line in try await DataHelper.call(command("list")) {
            let words = line.split(separator: " ").map(String.init) + ["", ""]
            let snapshots = [SnapshotID(words[1])].compactMap { $0 }
            switch words[0] {
            case "local":
                (copy.hasLocal, copy.localBytes) = (true, UInt64(words[1]))
                copy.isLocalTooLarge = copy.localBytes ?? 0 >= maxBytes
            case "free": (copy.freeBytes, copy.volumeBytes) = (UInt64(words[1]), UInt64(words[2]) ?? 0)
            case "live": (copy.live, copy.bytes) = (Epoch(words[1]), UInt64(words[2]))
            case "lineage": copy.lineage += snapshots
            case "snapshot": copy.snapshots += snapshots
            case "kept": copy.kept += snapshots
            default: continue
            }
        }
        copy.snapshots.sort()
        return copy
    }
}
