public import ClusterState
internal import Settings

/// Keeps the group `bramble` from getting an SSH key onto the cards, where it would log in as root, and from
/// sending the secrets that it can't read to another server. The dashboard's admin can do both.
public enum SettingPermissions {
    /// Returns why this user may not make these edits; nil if they may.
    public static func refusal(of edits: [SettingEdit], by userID: UInt32?) -> String? {
        let sshKeys = Permission.root(
            otherwise: "Nothing was changed, because only root may change the SSH keys. Use sudo.")
        let needed =
            edits.contains(where: \.key.isSSHKey)
            ? [sshKeys]
            : edits.compactMap(\.key.rootOnlyReason).map {
                .daemonUser(otherwise: "Nothing was changed. \($0) Use sudo.")
            }
        return needed.lazy.compactMap { $0.refusal(ofUser: userID) }.first
    }
}
