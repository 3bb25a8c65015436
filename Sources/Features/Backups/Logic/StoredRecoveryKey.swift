public import ClusterState

/// The cluster's recovery key and the owner's confirmation, as hidden settings below `files.backup`.
///
/// The confirmation names a key by its fingerprint. So it doesn't count for a key that replaces that one, also if two
/// parts of a split cluster have each made a key.
public struct StoredRecoveryKey: Hashable, Sendable {
    /// The key; nil until someone asks for it.
    public let key: RecoveryKey?
    /// Whether the owner has confirmed that this key is saved somewhere else.
    public let isSaved: Bool

    private static let keyEntry = SettingKey(SettingKey.backupPrefix + ["key"])
    private static let savedEntry = SettingKey(SettingKey.backupPrefix + ["saved"])

    /// Reads the entries among a cluster's settings.
    public init(_ values: SettingValues) {
        let key = values[Self.keyEntry].flatMap { RecoveryKey(parsing: $0) }
        (self.key, isSaved) = (key, key.map { values[Self.savedEntry] == Self.confirmation(of: $0).value } ?? false)
    }

    /// Returns the edit that makes `key` the cluster's key.
    public static func edit(storing key: RecoveryKey) -> SettingEdit { SettingEdit(keyEntry, to: "\"\(key.secret)\"") }

    /// Returns the edit that records that `key` is saved.
    public static func confirmation(of key: RecoveryKey) -> SettingEdit {
        SettingEdit(savedEntry, to: "\"\(key.fingerprint)\"")
    }
}
