internal import Settings

/// The events for which a user can configure a hook.
enum HookKind: String, CaseIterable, Sendable {
    /// This node became the leader for the address.
    case leader
    /// This node became a backup, or stopped leading at an operator's request.
    case backup
    /// This node currently can't hold the address.
    case fault

    /// The hook's key in `bramble.toml`.
    var key: String { "on_\(rawValue)" }

    /// Returns the hook's program and arguments; empty if it isn't configured.
    func command(in hooks: HookSettings) -> [String] {
        switch self {
        case .leader: hooks.onLeader
        case .backup: hooks.onBackup
        case .fault: hooks.onFault
        }
    }
}
