/// The backup files on this node's USB stick or in one of its folders, through the storage helper. Every call blocks.
///
/// The helper only reads files that are named `bramble-….tar.age`, and only writes and deletes nightly backups.
public struct BackupVolume: Sendable {
    /// Where the files are.
    public enum Location: Hashable, Sendable {
        /// The top folder of the USB stick. It is mounted for each call.
        case stick
        /// The folder with this absolute path.
        case folder(String)
    }

    /// The backup files of a volume, and its free space.
    public struct Listing: Hashable, Sendable {
        /// The size of each file in bytes, by name. The names of unfinished files end in `.partial`.
        public var sizes: [String: UInt64] = [:]
        /// The free bytes.
        public var freeBytes: UInt64 = 0
    }

    private let helper: StorageHelper
    private let place: String

    /// Creates a client; nothing is opened yet.
    public init(_ location: Location, helper: StorageHelper = StorageHelper()) {
        self.helper = helper
        switch location {
        case .stick: place = "stick"
        case .folder(let path): place = path
        }
    }

    /// Lists the files. Throws `.missing` if this node has no such stick or folder. Gives up after 20 s.
    public func list() throws(StorageError) -> Listing {
        var listing = Listing()
        for row in try helper.open(["list", "-", place], idleTimeoutSeconds: 20).readTable() where row.count == 2 {
            if row[0] == "free" {
                listing.freeBytes = UInt64(row[1]) ?? 0
            } else {
                listing.sizes[row[0]] = UInt64(row[1])
            }
        }
        return listing
    }

    /// Reads a file from the medium, bypassing the page cache.
    public func read(_ name: String) throws(StorageError) -> StorageStream { try helper.open(["read", name, place]) }

    /// Writes the file `name` + `.partial`: `write` to the stream, then call `finish`.
    public func create(_ name: String) throws(StorageError) -> StorageStream {
        try helper.open(["write", name, place])
    }

    /// Renames `name` + `.partial` to `name`.
    public func commit(_ name: String) throws(StorageError) { try helper.open(["commit", name, place]).finish() }

    /// Deletes a file, if it exists.
    public func delete(_ name: String) throws(StorageError) { try helper.open(["delete", name, place]).finish() }
}
