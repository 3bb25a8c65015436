internal import ClusterState
internal import NodeCore

/// The rows of the settings table for one machine: its name, paths, lights and log.
extension SettingDefinition {
    /// `[node]`
    static let node: [Self] = [
        Self(
            "node.name", \.node.name, .string(SettingParser.nodeName), [.node], defaultDescription: "the host name",
            example: "\"bramble-4f1c\"",
            help: "what this node is called",
            comment: "The name of this node. Default: the host name."),
        Self(
            "node.data", \.node.dataDirectory, .string(SettingParser.absolutePath), [.node],
            help: "the folder for the node's own files",
            comment: "The folder for what this node has to remember: its identity, the other nodes, and the site as "
                + "it serves it."),
        Self(
            "node.control", \.node.controlSocket, .string(SettingParser.socketPath), [.node],
            help: "the socket that commands use to reach the daemon",
            comment: "The socket on which `bramble status` and the other commands reach the daemon."),
        Self(
            "node.own", \.node.ownSettings, .list(SettingPath.parseOwnSetting), [.node, .reloadable],
            help: "settings that this node takes from its own file instead of the cluster: "
                + "`[\"floating.addresses\"]`, `[\"app.guestbook\"]`. Private pages can't be among them",
            comment: "Settings that this node takes from this file instead of the cluster, such as "
                + "[\"floating.addresses\"]. For unusual networks."),
    ]

    /// `[lights]`
    static let lights: [Self] = [
        Self(
            "lights.output", \.lights.output, .choice, [.node, .reloadable],
            help: "`\"gpio\"` for [LEDs](lights.md#connect-leds), `\"act\"` for the Pi's own light, `\"terminal\"`, "
                + "or `\"off\"`. `\"auto\"` uses the Pi's own light, and LEDs if an overlay names them",
            comment: "\"gpio\" for LEDs that you have wired (green 17, yellow 27, red 22), \"act\" for the Pi's own "
                + "light, \"off\" for none. \"auto\"\nuses the Pi's own light, and also wired LEDs if the overlay "
                + "bramble-lights is on."),
        Self(
            "lights.quiet", \.lights.quietHours, .string(QuietHoursFormat.parse, text: QuietHoursFormat.format),
            [.reloadable],
            help: "[hours without lights](lights.md#quiet-hours): `\"22:00-07:00\"`",
            comment: "Hours in which the lights stay dark, such as \"22:00-07:00\", in the system's time zone, once "
                + "the Pi has the time from the\nnetwork. A card uses UTC, unless you have set `bramble image "
                + "customize --time-zone`; `bramble status` shows its time.\n`bramble identify` always blinks."),
        Self(
            "lights.quiet_shows_trouble", .boolean, [.reloadable], read: { $0.readQuietShowsFaults(&$1) },
            format: { "\($0.lights.quietHours?.showsFaults == true)" },
            copy: { $0.lights.quietHours = $1.lights.quietHours },
            help: "whether the lights show trouble in these hours",
            comment: "Whether the lights show problems in these hours, too (everything that uses the red light)."),
    ]

    /// `[log]`
    static let log: [Self] = [
        Self(
            "log.level", \.log.level, .choice, [.node, .reloadable],
            help: "`trace`, `debug`, `info`, `notice`, `warning`, `error` or `critical`",
            comment: "How much to log. From most to least: \"trace\", \"debug\", \"info\", \"notice\", \"warning\", "
                + "\"error\", \"critical\".")
    ]
}
