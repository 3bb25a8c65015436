/// A request about the backups on the stick, in the folder or in the bucket. Any node can handle it.
public struct NightlyRequest: Codable, Hashable, Sendable {
    /// What to do.
    public enum Action: String, CaseIterable, Codable, Hashable, Sendable {
        /// Asks for a backup now, and returns at once.
        case now
        /// Lists the backups at `place`, of all nodes.
        case list
        /// Reads the backup `name` for a restore, and returns its preview.
        case stage
        /// Between nodes: lists the backups on this node's stick or in its folder.
        case listLocal = "list_local"
        /// Between nodes: returns the bytes of this node's file `name`, from `offset`.
        case read
        /// Between nodes: starts the backup `name`, unless one is running.
        case start
        /// Between nodes: returns how the backup `name` has ended.
        case result

        /// Whether one node sends it to another.
        public var isBetweenNodes: Bool { ![.now, .list, .stage].contains(self) }
    }

    /// Where backups can be.
    public enum Place: String, CaseIterable, Codable, Hashable, Sendable { case stick, folder, bucket }

    /// What to do.
    public var action: Action
    /// Where to look; nil for where backups go, and for the stick if there is no nightly backup.
    public var place: Place?
    /// A file's name. For `stage`, nil is the latest backup.
    public var name: String?
    /// For `read`: 0, or where the last reply has ended.
    public var offset: UInt64?
    /// For `stage`: the recovery key, which is a secret; nil for the cluster's own.
    public var key: String?

    /// Creates a request.
    public init(_ action: Action, place: Place? = nil, name: String? = nil) {
        (self.action, self.place, self.name) = (action, place, name)
    }
}

/// The backups at one place.
public struct NightlyListing: Codable, Hashable, Sendable {
    /// A backup file.
    public struct File: Codable, Hashable, Sendable {
        /// Its name, which has only letters, digits, dots, hyphens and underscores.
        public var name: String
        /// Its size.
        public var bytes: UInt64
        /// The name of the node that has it; nil in a bucket.
        public var node: String?
        /// The day on which it was made, as `2027-01-05`; nil if the name doesn't say.
        public var date: String?
        /// The fingerprint of the recovery key that opens it; nil if the name doesn't say.
        public var key: String?

        /// Creates a file.
        public init(name: String, bytes: UInt64, node: String?) {
            (self.name, self.bytes, self.node) = (name, bytes, node)
        }
    }

    /// The place, in the words of ``NightlyStatus/destination``.
    public var place: String
    /// The files, latest first.
    public var files: [File] = []
    /// A sentence for each node that couldn't look.
    public var problems: [String] = []

    /// Creates an empty listing.
    public init(place: String) { self.place = place }
}

/// The result of a ``NightlyRequest``.
public struct NightlyReply: Codable, Hashable, Sendable {
    /// For `now`: the value that ``NightlyStatus/attempts`` has once that backup has ended.
    public var attempt: UInt64?
    /// For `list`, and for `listLocal` if the node has the stick or the folder.
    public var listing: NightlyListing?
    /// For `listLocal`: why the node doesn't have it, as a clause.
    public var absence: String?
    /// For `read`: the next bytes in Base64; empty at the end.
    public var data: String?
    /// For `start` and `result`: the name of the backup that is running.
    public var running: String?
    /// For `result`: the backup, if it is good.
    public var backup: NightlyStatus.Backup?
    /// For `result`: why it has failed, in full sentences.
    public var problem: String?

    /// Creates a reply.
    public init(
        attempt: UInt64? = nil, listing: NightlyListing? = nil, absence: String? = nil, data: String? = nil,
        running: String? = nil, backup: NightlyStatus.Backup? = nil, problem: String? = nil
    ) {
        (self.attempt, self.listing, self.absence, self.data) = (attempt, listing, absence, data)
        (self.running, self.backup, self.problem) = (running, backup, problem)
    }
}
