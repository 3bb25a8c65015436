internal import VRRP
internal import Wire

/// A request to run a hook (a user's script), because this node's VRRP state for a floating address has changed.
struct HookCall: Hashable, Sendable {
    var kind: HookKind
    var address: IPAddress
    /// The reason for the transition, in words for the user.
    var reason: String

    /// Creates the call for a state transition; nil if the transition has no hook.
    ///
    /// A leader that drains, resigns or stops runs its `backup` hook, to undo whatever its `leader` hook started. A
    /// Backup that does the same runs no hook.
    init?(_ ip: IPAddress, from: RouterState, to: RouterState, _ reason: TransitionReason) {
        switch to {
        case .active: kind = .leader
        case .backup: kind = .backup
        case .initialize where reason.isFault: kind = .fault
        case .initialize where from == .active: kind = .backup
        case .initialize: return nil
        }
        address = ip
        self.reason = reason.description
    }

    /// Returns the hook's complete environment. Nothing is inherited from the daemon.
    func environment(nodeName: String, nodeID: String) -> [String] {
        [
            "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LANG=C.UTF-8",
            "BRAMBLE_NODE=\(nodeName)", "BRAMBLE_NODE_ID=\(nodeID)", "BRAMBLE_ADDRESS=\(address)",
            "BRAMBLE_STATE=\(kind.rawValue)", "BRAMBLE_REASON=\(reason)",
        ]
    }
}

extension TransitionReason {
    /// Whether a fault caused the transition, rather than a request.
    var isFault: Bool {
        switch self {
        case .cannotServe, .linkDown, .addressConflict: true
        default: false
        }
    }
}
