internal import ControlAPI

/// The reply to a `RestoreRequest` or a `RestoreUpload`.
struct RestoreReport: Codable, Hashable, Sendable {
    /// The ID of the file that was staged.
    var id: String?
    /// What a restore would do.
    var preview: RestorePreview?
    /// The step that a running restore is at.
    var step: String?
    /// What a finished restore has done.
    var result: RestoreResult?
    /// What is left to do after a restore.
    var status: RestoreStatus?
    /// The settings that the confirmation would change.
    var settings: [SettingDifference]?
    /// What stops working with the confirmation unless it is kept, in full sentences.
    var losses: [String]?
    /// What the confirmation does unless it states a choice.
    var options: RestoreOptions?
}

/// What is in a verified file, and what restoring it would do. It has no secrets. Its texts come from the file, so
/// escape them for a terminal.
struct RestorePreview: Codable, Hashable, Sendable {
    /// A site, or the program of an app or a tunnel.
    struct Site: Codable, Hashable, Sendable {
        /// What messages call it: "the main site", a host, or "the app guestbook".
        var name: String
        /// The ID of its current release.
        var release: String
        /// The number of files in that release.
        var files: UInt32
        /// Their total size.
        var bytes: UInt64
        /// The number of releases in the file, with drafts.
        var releases: Int
        /// Whether the cluster serves that release already.
        var unchanged: Bool
    }

    /// Names the staged file in later requests to the same node. It expires after an hour.
    var id = ""
    /// Whether the file is a plain tar of a data folder, and not a backup.
    var isDataFolder = false
    /// When the backup was made, in seconds since 1970; nil if unknown.
    var time: UInt64?
    /// The version of Bramble that made it; nil if unknown.
    var version: String?
    /// Whether this cluster has no site, app, token or linked home yet.
    var isBlank = false
    /// The options in effect, with their defaults filled in.
    var options = RestoreOptions()
    /// The sites and programs.
    var sites: [Site] = []
    /// The settings that change at once.
    var settings: [SettingDifference] = []
    /// The credentials in the file, such as "2 tokens". `options` says whether they are restored.
    var credentials: [String] = []
    /// The apps' state in the file, and where it would go. `options` says whether it is restored.
    var appState: [RestoredAppState] = []
    /// The apps' state that stays out unless it is assigned, because only other state is missing.
    var skippedState: [RestoredAppState]?
    /// The running nodes that can get apps' state.
    var nodes: [String] = []
    /// What will wait for the confirmation, such as "DNS".
    var waiting: [String] = []
    /// The settings that the confirmation will change.
    var waitingSettings: [SettingDifference] = []
    /// What was added after the backup and stops working unless it is kept, in full sentences.
    var losses: [String]?
    /// Those of `losses` that wait for the confirmation, which keeps them by default.
    var keptLosses: [String]?
    /// What else the user should know, in full sentences.
    var notes: [String] = []

    enum CodingKeys: String, CodingKey {
        case id, time, version, options, sites, settings, credentials, nodes, waiting, losses, notes
        case isDataFolder = "data_folder"
        case isBlank = "blank"
        case waitingSettings = "waiting_settings"
        case keptLosses = "kept_losses"
        case appState = "app_state"
        case skippedState = "skipped_state"
    }
}

/// What a restore has done.
struct RestoreResult: Codable, Hashable, Sendable {
    /// What was restored, in full sentences.
    var done: [String] = []
    /// The commands that undo it, in order. Empty for a blank cluster.
    var undo: [String] = []
    /// What waits for the confirmation.
    var waiting: [String] = []
    /// What else the user should know, in full sentences.
    var notes: [String] = []
}

/// The apps' state of one node of a backup.
struct RestoredAppState: Codable, Hashable, Sendable {
    /// The node's name in the backup.
    var from: String
    /// The node's ID in the backup.
    var id: String
    /// The apps.
    var apps: [String]
    /// The total size.
    var bytes: UInt64
    /// The name of the node that gets it; nil while it waits for one.
    var to: String?
    /// Why that node can't install it.
    var problem: String?
}

/// What is left to do after a restore. It is the same on all nodes.
struct RestoreStatus: Codable, Hashable, Sendable {
    /// What waits for `bramble restore confirm`.
    var waiting: [String]
    /// The apps' state that isn't on its node yet.
    var appState: [RestoredAppState]

    enum CodingKeys: String, CodingKey {
        case waiting
        case appState = "app_state"
    }
}
