internal import ClusterState
internal import ControlAPI
internal import Glibc
internal import Settings

/// Keeps the group `bramble` from getting an SSH key onto the cards, where it would log in as root, and from
/// sending the secrets that it can't read to another home or server. The dashboard's admin can do both.
enum RootOnlyRule {
    /// Returns why this user may not make these edits; nil if they may.
    static func refusal(of edits: [SettingEdit], by userID: UInt32?) -> String? {
        guard userID != 0 else { return nil }
        if edits.contains(where: \.key.isSSHKey) {
            return "Nothing was changed, because only root may change the SSH keys. Use sudo."
        }
        // The daemon's own user can read the secrets anyway.
        guard userID != geteuid() else { return nil }
        if edits.contains(where: { $0.key.parts.first == "mirror" }) {
            return "Nothing was changed. A mirror's settings decide what its key overwrites, so only root may change "
                + "them. Use sudo."
        }
        if edits.contains(where: { $0.key.parts.first == "dashboard" }) {
            return "Nothing was changed. Whoever has the dashboard's port gets its sessions, so only root may change "
                + "[dashboard]. Use sudo."
        }
        if edits.contains(where: { $0.key.parts.first == "backup" }) {
            return "Nothing was changed. Backups have all secrets, so only root may change [backup]. Use sudo."
        }
        if edits.contains(where: { $0.key.parts.first == "update" }) {
            return "Nothing was changed. An update restarts the nodes, so only root may change [update]. Use sudo."
        }
        if edits.contains(where: { $0.key.parts.first == "source" }) {
            return "Nothing was changed. A source's address decides who gets its token, so only root may change it. "
                + "Use sudo."
        }
        if edits.contains(where: \.key.isAlertTarget) {
            return
                "Nothing was changed. An alert's url decides who gets its token, so only root may change it. Use sudo."
        }
        guard edits.contains(where: \.key.selectsDNSServer) else { return nil }
        return "Nothing was changed. dns.provider and dns.server decide who gets dns.secret, so only root may change "
            + "them. Use sudo."
    }

    /// Returns why this user may have neither a backup nor the recovery key; nil if they may.
    static func refusalOfBackup(by userID: UInt32?) -> String? {
        // The daemon's own user can read the secrets anyway.
        userID == 0 || userID == geteuid() ? nil : "A backup has all secrets, so this needs root. Use sudo."
    }

    /// Returns why this user may not restore; nil if they may. A backup can add SSH keys and admin tokens.
    static func refusalOfRestore(by userID: UInt32?) -> String? {
        userID == 0 ? nil : "Nothing was changed, because only root may restore. Use sudo."
    }

    /// Returns why this user may neither hand over a bundle nor control an update; nil if they may.
    static func refusalOfUpdate(by userID: UInt32?) -> String? {
        // The daemon's own user can use the update helper anyway.
        userID == 0 || userID == geteuid()
            ? nil : "Nothing was changed. An update restarts the nodes, so this needs root. Use sudo."
    }

    /// Returns why this user may not send this request; nil if they may.
    ///
    /// Every node can change the SSH keys, and a cluster that joins another takes that cluster's keys.
    static func refusal(of request: ControlRequest, by userID: UInt32?, settings: @autoclosure () -> SettingsStore?)
        -> String?
    {
        switch request {
        case .admit, .pair(.open), .pair(.join): break
        case .backup(let request) where request.action != .keyStatus: return refusalOfBackup(by: userID)
        case .restore: return refusalOfRestore(by: userID)
        case .access(.setupReport), .access(.setPassword(.read, _)): return nil
        case .access, .newToken(_, _, .admin):
            return userID == 0
                ? nil
                : "Nothing was changed. The dashboard's admin can do all that root can, so this needs root. Use sudo."
        // The daemon's own user can read the secrets anyway.
        case .home(let home) where [.invite, .join].contains(home.action) && userID != 0 && userID != geteuid():
            return "Nothing was changed. Linked homes share their secrets, so only root may link them. Use sudo."
        case .webhook where userID != 0 && userID != geteuid():
            return "Nothing was changed. Only root may see a webhook's secret. Use sudo."
        case .source(let source)
        where [.key, .newKey, .trust].contains(source.action) && userID != 0 && userID != geteuid():
            return "Nothing was changed. Only root may manage the SSH keys of sources. Use sudo."
        case .power where userID != 0 && userID != geteuid():
            return "Nothing was changed. Only root may restart a machine or switch it off. Use sudo."
        case .purgeApp where userID != 0 && userID != geteuid():
            return "Nothing was changed. Only root may delete what an app has stored. Use sudo."
        case .nightly: return refusalOfBackup(by: userID)
        case .update(let update) where update.action != .status: return refusalOfUpdate(by: userID)
        default: return nil
        }
        guard userID != 0 else { return nil }
        let keys = settings().map { Array($0.values.keys) + $0.shared.changedKeys }
        guard keys?.contains(where: \.isSSHKey) != false else { return nil }
        return "Nothing was changed. This cluster has SSH keys, which every node can change, so only root may let "
            + "nodes join. Use sudo."
    }
}
