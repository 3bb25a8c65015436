internal import Settings

/// The `[hooks]` section: user commands that run when this node's role changes. Each is a program path and its
/// arguments, run without a shell; empty for none.
struct HookSettings: Hashable, Sendable {
    /// Runs when this node becomes the leader for an address.
    var onLeader: [String] = []
    /// Runs when this node becomes a backup.
    var onBackup: [String] = []
    /// Runs when this node can no longer hold the address.
    var onFault: [String] = []
    /// How long a hook may run before it is killed.
    var timeout = Duration.seconds(10)

    /// The time between asking a hook to terminate and killing it.
    static let gracePeriod = Duration.seconds(1)

    /// The rows of the settings table.
    static let definitions: [SettingDefinition] = [
        SettingDefinition(
            "hooks.on_leader", \.hooks.onLeader, .command, [.node, .reloadable],
            help: "the program to run when this node [becomes leader](#hooks)",
            comment: "Your own programs with their arguments, such as [\"/usr/local/bin/tell\", \"leader\"]. They run "
                + "when this node becomes the\nleader, when it waits behind another leader, and when it can't have "
                + "the address. Each is stopped after the deadline."),
        SettingDefinition(
            "hooks.on_backup", \.hooks.onBackup, .command, [.node, .reloadable],
            help: "the program to run when it goes on standby"),
        SettingDefinition(
            "hooks.on_fault", \.hooks.onFault, .command, [.node, .reloadable],
            help: "the program to run when it can't be leader"),
        SettingDefinition(
            "hooks.deadline", \.hooks.timeout, .duration(from: .milliseconds(100), to: .seconds(600)),
            [.node, .reloadable],
            help: "how long such a program may take before it's killed"),
    ].map { $0.placed(before: "site.directory") }
}

extension Configuration {
    /// `[hooks]`
    var hooks: HookSettings {
        get { self[feature: "hooks", default: HookSettings()] }
        set { self[feature: "hooks", default: HookSettings()] = newValue }
    }
}
