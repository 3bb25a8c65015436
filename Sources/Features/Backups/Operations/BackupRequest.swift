internal import ControlAPI

/// A request about the recovery key. A backup itself is too large for a reply, and goes through `BackupFileRequest`.
struct BackupRequest: Codable, Hashable, Sendable {
    /// What to do.
    enum Action: String, Codable, Hashable, Sendable {
        /// Says whether there is a key and whether it is saved. Changes nothing, and gives no secret away.
        case keyStatus = "key_status"
        /// Returns the key, and makes one if there is none.
        case showKey = "show_key"
        /// Replaces the key, and returns the new one.
        case replaceKey = "replace_key"
        /// Records that the owner has saved the key.
        case confirmKey = "confirm_key"
    }

    /// How long a client should wait, because a change waits for all nodes.
    static let timeout = Duration.seconds(60)

    /// What to do.
    var action: Action
    /// For `replaceKey` and `confirmKey`: the request is refused unless the cluster's key has this fingerprint.
    var fingerprint: String?

    /// Creates a request.
    init(_ action: Action, fingerprint: String? = nil) {
        (self.action, self.fingerprint) = (action, fingerprint)
    }
}

/// The state of the recovery key.
struct RecoveryKeyReport: Codable, Hashable, Sendable {
    /// Eight hexadecimal digits that identify the key; nil if the cluster has none.
    var fingerprint: String?
    /// Whether the owner has confirmed that the key is saved.
    var isSaved: Bool
    /// The secret itself, if it was asked for.
    var key: String?
    /// The text for a key file, with the secret, if it was asked for.
    var fileText: String?

    enum CodingKeys: String, CodingKey {
        case fingerprint, key
        case isSaved = "saved"
        case fileText = "file_text"
    }
}

/// The first line of `bramble backup create` on the publish socket. The socket that takes the file is passed with it.
struct BackupFileRequest: Codable, Hashable, Sendable {
    /// Always `create`.
    var backup = "create"
}

/// The daemon's last line for a `BackupFileRequest`.
struct BackupFileReply: Codable, Hashable, Sendable {
    /// What the complete backup has.
    var backup: CreatedBackupReport?
    /// Why there is no backup, in full sentences.
    var error: String?
}

/// What a new backup has. Its texts aren't escaped for a terminal.
struct CreatedBackupReport: Codable, Hashable, Sendable {
    /// The size of the encrypted file.
    var bytes: UInt64
    /// The fingerprint of the key that opens it.
    var keyFingerprint: String
    /// The number of sites.
    var sites = 0
    /// The number of programs of apps and tunnels.
    var programs = 0
    /// The number of distinct releases of sites and programs, with drafts.
    var releases = 0
    /// The number of state folders that were copied completely.
    var stateFolders = 0
    /// The apps whose settings leave their state out.
    var optedOut: [String] = []
    /// What the backup lacks, in sentences.
    var missing: [String] = []
    /// What else the owner should know, in sentences.
    var warnings: [String] = []

    enum CodingKeys: String, CodingKey {
        case bytes, sites, programs, releases, missing, warnings
        case keyFingerprint = "key_fingerprint"
        case stateFolders = "state_folders"
        case optedOut = "opted_out"
    }
}

extension BackupRequest: ControlOperation {
    typealias Output = RecoveryKeyReport

    static let signature = Signature.nested("backup", output: ["recoveryKey"])

    var permissions: [Permission] { [action == .keyStatus ? .group : .backups] }
}

extension Permission {
    /// Who may have a backup or the recovery key.
    static let backups = daemonUser(otherwise: "A backup has all secrets, so this needs root. Use sudo.")
    /// Who may restore. A backup can add SSH keys and admin tokens.
    static let restores = root(otherwise: "Nothing was changed, because only root may restore. Use sudo.")
}
