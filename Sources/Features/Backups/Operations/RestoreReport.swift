/// The reply to a ``RestoreRequest`` or a ``RestoreUpload``.
public struct RestoreReport: Codable, Hashable, Sendable {
    /// The ID of the file that was staged.
    public var id: String?
    /// What a restore would do.
    public var preview: RestorePreview?
    /// The step that a running restore is at.
    public var step: String?
    /// What a finished restore has done.
    public var result: RestoreResult?
    /// What is left to do after a restore.
    public var status: RestoreStatus?
    /// The settings that the confirmation would change.
    public var settings: [SettingDifference]?
    /// What stops working with the confirmation unless it is kept, in full sentences.
    public var losses: [String]?
    /// What the confirmation does unless it states a choice.
    public var options: RestoreOptions?

    /// Creates a report.
    public init(id: String? = nil, preview: RestorePreview? = nil, step: String? = nil, result: RestoreResult? = nil) {
        (self.id, self.preview, self.step, self.result) = (id, preview, step, result)
    }
}

/// What is in a verified file, and what restoring it would do. It has no secrets. Its texts come from the file, so
/// escape them for a terminal.
public struct RestorePreview: Codable, Hashable, Sendable {
    /// A site, or the program of an app or a tunnel.
    public struct Site: Codable, Hashable, Sendable {
        /// What messages call it: "the main site", a host, or "the app guestbook".
        public var name: String
        /// The ID of its current release.
        public var release: String
        /// The number of files in that release.
        public var files: UInt32
        /// Their total size.
        public var bytes: UInt64
        /// The number of releases in the file, with drafts.
        public var releases: Int
        /// Whether the cluster serves that release already.
        public var unchanged: Bool

        /// Creates an entry.
        public init(name: String, release: String, files: UInt32, bytes: UInt64, releases: Int, unchanged: Bool) {
            (self.name, self.release, self.files) = (name, release, files)
            (self.bytes, self.releases, self.unchanged) = (bytes, releases, unchanged)
        }
    }

    /// Names the staged file in later requests to the same node. It expires after an hour.
    public var id = ""
    /// Whether the file is a plain tar of a data folder, and not a backup.
    public var isDataFolder = false
    /// When the backup was made, in seconds since 1970; nil if unknown.
    public var time: UInt64?
    /// The version of Bramble that made it; nil if unknown.
    public var version: String?
    /// Whether this cluster has no site, app, token or linked home yet.
    public var isBlank = false
    /// The options in effect, with their defaults filled in.
    public var options = RestoreOptions()
    /// The sites and programs.
    public var sites: [Site] = []
    /// The settings that change at once.
    public var settings: [SettingDifference] = []
    /// The credentials in the file, such as "2 tokens". `options` says whether they are restored.
    public var credentials: [String] = []
    /// The apps' state in the file, and where it would go. `options` says whether it is restored.
    public var appState: [RestoredAppState] = []
    /// The apps' state that stays out unless it is assigned, because only other state is missing.
    public var skippedState: [RestoredAppState]?
    /// The running nodes that can get apps' state.
    public var nodes: [String] = []
    /// What will wait for the confirmation, such as "DNS".
    public var waiting: [String] = []
    /// The settings that the confirmation will change.
    public var waitingSettings: [SettingDifference] = []
    /// What was added after the backup and stops working unless it is kept, in full sentences.
    public var losses: [String]?
    /// Those of `losses` that wait for the confirmation, which keeps them by default.
    public var keptLosses: [String]?
    /// What else the user should know, in full sentences.
    public var notes: [String] = []

    enum CodingKeys: String, CodingKey {
        case id, time, version, options, sites, settings, credentials, nodes, waiting, losses, notes
        case isDataFolder = "data_folder"
        case isBlank = "blank"
        case waitingSettings = "waiting_settings"
        case keptLosses = "kept_losses"
        case appState = "app_state"
        case skippedState = "skipped_state"
    }

    /// Creates an empty preview.
    public init() {}
}

/// What a restore has done.
public struct RestoreResult: Codable, Hashable, Sendable {
    /// What was restored, in full sentences.
    public var done: [String] = []
    /// The commands that undo it, in order. Empty for a blank cluster.
    public var undo: [String] = []
    /// What waits for the confirmation.
    public var waiting: [String] = []
    /// What else the user should know, in full sentences.
    public var notes: [String] = []

    /// Creates an empty result.
    public init() {}
}

/// The apps' state of one node of a backup.
public struct RestoredAppState: Codable, Hashable, Sendable {
    /// The node's name in the backup.
    public var from: String
    /// The node's ID in the backup.
    public var id: String
    /// The apps.
    public var apps: [String]
    /// The total size.
    public var bytes: UInt64
    /// The name of the node that gets it; nil while it waits for one.
    public var to: String?
    /// Why that node can't install it.
    public var problem: String?

    /// Creates an entry.
    public init(from: String, id: String, apps: [String], bytes: UInt64, to: String?, problem: String? = nil) {
        (self.from, self.id, self.apps, self.bytes, self.to, self.problem) = (from, id, apps, bytes, to, problem)
    }
}

/// What is left to do after a restore. It is the same on all nodes.
public struct RestoreStatus: Codable, Hashable, Sendable {
    /// What waits for `bramble restore confirm`.
    public var waiting: [String]
    /// The apps' state that isn't on its node yet.
    public var appState: [RestoredAppState]

    enum CodingKeys: String, CodingKey {
        case waiting
        case appState = "app_state"
    }

    /// Creates the status.
    public init(waiting: [String], appState: [RestoredAppState]) { (self.waiting, self.appState) = (waiting, appState) }
}
