public import ClusterState
internal import Glibc
internal import Settings

/// Who has sent a request.
public enum Caller: Hashable, Sendable {
    /// A client of this node's control socket, with its user ID if that is known.
    case user(UInt32?)
    /// Another node of this home.
    case peer
    /// A linked home, which may be one that only follows.
    case home

    /// The daemon itself, or the dashboard after it has checked the scope.
    public static let root = user(0)
}

/// Callers that may send an operation.
public enum Permission: Hashable, Sendable {
    /// Every user who can open the control socket: root, and the group `bramble`.
    case group
    /// Root and the daemon's own user, who can read the secrets and use the root helpers anyway. Others get the text.
    case daemonUser(otherwise: String)
    /// Only root. Other users get the text.
    case root(otherwise: String)
    /// The group, but only root once the cluster has SSH keys. Every node can change those, and a cluster that joins
    /// another takes that cluster's keys.
    case groupWithoutSSHKeys
    /// The other nodes. The operation must answer within a few seconds, ask no further node, and return no secret.
    case peers
    /// The linked homes, including those that only follow.
    case homes

    /// Returns why this permission doesn't cover a user; nil if it does. `settings` is nil while they are unknown.
    public func refusal(ofUser userID: UInt32?, settings: @autoclosure () -> SettingsStore? = nil) -> String? {
        switch self {
        case .group: return nil
        case .daemonUser(let text): return userID == 0 || userID == geteuid() ? nil : text
        case .root(let text): return userID == 0 ? nil : text
        case .groupWithoutSSHKeys:
            guard userID != 0 else { return nil }
            let keys = settings().map { Array($0.values.keys) + $0.shared.changedKeys }
            guard keys?.contains(where: \.isSSHKey) != false else { return nil }
            return "Nothing was changed. This cluster has SSH keys, which every node can change, so only root may let "
                + "nodes join. Use sudo."
        case .peers, .homes: return Self.notForUsers
        }
    }

    fileprivate static let notForUsers = "Only nodes send this request to each other."
}

extension ControlOperation {
    /// Returns why a caller may not send this request; nil if one of the permissions covers it.
    public func refusal(of caller: Caller, settings: @autoclosure () -> SettingsStore? = nil) -> String? {
        switch caller {
        case .peer: return permissions.contains(.peers) ? nil : "other nodes can't ask for this"
        case .home:
            return permissions.contains(.homes)
                ? nil : "the home that does this work doesn't take this request from yours"
        case .user(let id):
            let refusals = permissions.map { $0.refusal(ofUser: id, settings: settings()) }
            return refusals.contains(nil) ? nil : refusals.first ?? Permission.notForUsers
        }
    }
}
