internal import ControlAPI

/// A request about the backups on the stick, in the folder or in the bucket. Any node can handle it.
struct NightlyRequest: Codable, Hashable, Sendable {
    /// What to do.
    enum Action: String, CaseIterable, Codable, Hashable, Sendable {
        /// Asks for a backup now, and returns at once.
        case now
        /// Lists the backups at `place`, of all nodes.
        case list
        /// Reads the backup `name` for a restore, and returns the ID of the staged file.
        case stage
        /// Between nodes: lists the backups on this node's stick or in its folder.
        case listLocal = "list_local"
        /// Between nodes: starts a backup with the ID `run`, unless one is running.
        case start
        /// Between nodes: returns how the backup with the ID `run` has ended.
        case result

        /// Whether one node sends it to another.
        var isBetweenNodes: Bool { ![.now, .list, .stage].contains(self) }
    }

    /// Where backups can be.
    enum Place: String, CaseIterable, Codable, Hashable, Sendable { case stick, folder, bucket }

    /// What to do.
    var action: Action
    /// Where to look; nil for where backups go, and for the stick if there is no nightly backup.
    var place: Place?
    /// For `stage`: a file's name; nil for the latest backup.
    var name: String?
    /// A random ID of one try.
    var run: UInt32?
    /// For `stage`: the recovery key, which is a secret; nil for the cluster's own.
    var key: String?
    /// For `stage`: whether the restore must not lock the user out of the dashboard.
    var isFromDashboard: Bool?

    enum CodingKeys: String, CodingKey {
        case action, place, name, run, key
        case isFromDashboard = "from_dashboard"
    }

    /// Creates a request.
    init(_ action: Action, place: Place? = nil, name: String? = nil, run: UInt32? = nil) {
        (self.action, self.place, self.name, self.run) = (action, place, name, run)
    }
}

/// The backups at one place.
struct NightlyListing: Codable, Hashable, Sendable {
    /// A backup file.
    struct File: Codable, Hashable, Sendable {
        /// Its name, which has only letters, digits, dots, hyphens and underscores.
        var name: String
        /// Its size.
        var bytes: UInt64
        /// The name of the node that has it; nil in a bucket.
        var node: String?
        /// The day on which it was made, as `2027-01-05`; nil if the name doesn't say.
        var date: String?
        /// The fingerprint of the recovery key that opens it; nil if the name doesn't say.
        var key: String?

        /// Whether a file with this name is listed: `bramble-….tar.age`.
        static func isValidName(_ name: String) -> Bool {
            name.hasPrefix("bramble-") && name.hasSuffix(".tar.age") && (17...116).contains(name.utf8.count)
                && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) }
        }
    }

    /// The place, in the words of `NightlyStatus.destination`.
    var place: String
    /// The files, latest first.
    var files: [File] = []
    /// A sentence for each node that couldn't look.
    var problems: [String] = []
}

/// The result of a `NightlyRequest`.
struct NightlyReply: Codable, Hashable, Sendable {
    /// For `now`: the value that `NightlyStatus.attempts` has once that backup has ended.
    var attempt: UInt64?
    /// For `list`, and for `listLocal` if the node has the stick or the folder.
    var listing: NightlyListing?
    /// For `listLocal`: why the node doesn't have it, as a clause.
    var absence: String?
    /// For `start` and `result`: the ID of the backup that is running.
    var running: UInt32?
    /// For `result`: the backup, if it is good.
    var backup: NightlyStatus.Backup?
    /// For `result`: why it has failed, in full sentences.
    var problem: String?
}

extension NightlyRequest: ControlOperation {
    struct Output: Codable, Hashable {
        var nightly: NightlyReply?
        /// For `stage`.
        var restore: RestoreReport?
    }

    static let signature = Signature.nested("nightly")

    var permissions: [Permission] { [action.isBetweenNodes ? .peers : .backups] }
}

extension ControlReply {
    /// A peer's result of a `NightlyRequest`.
    var nightly: NightlyReply? { NightlyRequest.output(of: self)?.nightly }
}
