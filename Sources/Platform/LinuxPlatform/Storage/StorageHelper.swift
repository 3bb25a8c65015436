internal import Glibc

/// The client of `bramble-storage.socket`, which runs as root and reaches what the daemon can't: apps' state folders,
/// a USB stick, and a folder for backups.
///
/// Every call blocks, so make it on a thread of its own. `/usr/lib/bramble/storage` describes the protocol.
public struct StorageHelper: Sendable {
    /// The helper's socket; nil if there is no helper.
    public let path: String?

    /// Uses the socket in `BRAMBLE_STORAGE`. Only `bramble.service` sets the variable, and there is no default, so
    /// that a daemon that was started by hand or by a test never touches its host's apps or disks.
    public init() { path = getenv("BRAMBLE_STORAGE").map { String(cString: $0) } }

    /// Uses the socket at `path`.
    public init(path: String?) { self.path = path }

    /// The size of the files in each app's state folder on this node, in bytes, by the app's name.
    ///
    /// An app that has never run here is absent. One that was removed may still be listed.
    public func stateSizes() throws(StorageError) -> [String: UInt64] {
        var sizes: [String: UInt64] = [:]
        for row in try open(["state-sizes"]).readTable() where row.count == 2 { sizes[row[0]] = UInt64(row[1]) }
        return sizes
    }

    /// The apps whose state folder on this node has a file.
    public func appsWithState() throws(StorageError) -> Set<String> {
        Set(try open(["state-used"], idleTimeoutSeconds: 30).readTable().joined())
    }

    /// The IDs of this node's state folders by app: those with a file, and the others. An ID lasts until its folder is
    /// deleted or replaced. It is empty if it is unknown.
    public func stateFolders() throws(StorageError) -> (used: [String: String], empty: [String: String]) {
        var (used, empty): ([String: String], [String: String]) = ([:], [:])
        for row in try open(["state-folders"], idleTimeoutSeconds: 30).readTable() where row.count == 3 {
            let id = row[1] == "-" ? "" : row[1]
            if row[2] == "used" { used[row[0]] = id } else { empty[row[0]] = id }
        }
        return (used, empty)
    }

    /// The free bytes on the file system of the state folders.
    public func freeStateBytes() throws(StorageError) -> UInt64 {
        try open(["state-free"]).readTable().first?.first.flatMap { UInt64($0) } ?? 0
    }

    /// Reads an app's state folder as a GNU tar stream, while the app keeps running.
    ///
    /// Names start with `./`. Entries are folders, files, FIFOs, and symbolic and hard links, and come from the app, so
    /// they are untrusted. The first `read` throws `.missing` if the app has no state folder on this node.
    public func readState(of app: String) throws(StorageError) -> StorageStream { try open(["state-read", app]) }

    /// The first byte from `readFrozenState` if the app already runs again.
    public static let thawedMark = UInt8(ascii: "T")

    /// Like `readState`, but the app is frozen, and one byte precedes the tar.
    ///
    /// The helper thaws the app when it has read the folder, after `limit`, on `closeInput`, or if this process dies.
    public func readFrozenState(of app: String, limit: Duration) throws(StorageError) -> StorageStream {
        try open(["state-freeze", app, "\(max(1, limit.components.seconds))"])
    }

    /// Unpacks an uncompressed tar next to an app's state folder: `write` it to the stream, then call `finish`.
    ///
    /// Nothing changes for the app until `commitState`. Owners, setuid bits and FIFOs are dropped. A tar with devices
    /// or with `..` in a name is refused. It replaces what was staged for this app before.
    public func stageState(of app: String) throws(StorageError) -> StorageStream { try open(["state-stage", app]) }

    /// Atomically replaces an app's state folder with the staged one. A running app is stopped for that, and started
    /// again. The app need not exist yet.
    public func commitState(of app: String) throws(StorageError) { try open(["state-commit", app]).finish() }

    /// Deletes what is staged for an app, if there is anything.
    public func discardState(of app: String) throws(StorageError) { try open(["state-discard", app]).finish() }

    /// Deletes an app's state folder, if there is one. Throws while the app's program runs.
    public func deleteState(of app: String) throws(StorageError) { try open(["state-delete", app]).finish() }

    /// Starts a request. Only the last word may contain spaces.
    /// - Parameter idleTimeoutSeconds: How long the helper may neither send nor accept a byte. A slow stick takes
    ///   minutes to sync.
    func open(_ words: [String], idleTimeoutSeconds: Int = 900) throws(StorageError) -> StorageStream {
        guard let path else {
            throw StorageError(.noHelper, "Bramble wasn't started by its systemd service, so it has no storage helper")
        }
        let request = words.joined(separator: " ")
        guard request.utf8.allSatisfy({ $0 >= 0x20 }), !words.dropLast().contains(where: { $0.utf8.contains(0x20) })
        else { throw StorageError(.failed, "that is no valid name") }
        return try StorageStream.attempt { () throws(SystemError) -> StorageStream in
            let connection = try HelperConnection(path: path, idleTimeoutSeconds: idleTimeoutSeconds)
            _ = try connection.send(Array((request + "\n").utf8)[...])
            return StorageStream(connection)
        }
    }
}
