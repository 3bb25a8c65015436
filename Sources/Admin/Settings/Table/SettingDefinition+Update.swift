internal import NodeCore

/// The rows of the settings table for updates. Each home has its own values, so a linked home can't choose what this
/// one downloads, or make it install without a command.
extension SettingDefinition {
    /// `[update]`
    static let update: [Self] = [
        Self(
            "update.from", \.update.feedURL, .string(Configuration.Update.parseURL), [.reloadable],
            help: "the URL of an `update.json`, where the cluster looks for an [update](update.md) every day",
            comment: "The URL of an update.json. The cluster looks there every day, and tells you about a new version. "
                + "With install = true,\nit installs that version, and starts in the window: two times, or \"always\"."),
        Self(
            "update.install", \.update.installs, .boolean, [.reloadable], validate: { $0.update.validate(&$1) },
            help: "whether the cluster installs a new version by itself. Otherwise it only tells you"),
        Self(
            "update.window", \.update.window,
            .string(Configuration.Update.parseWindow) { Configuration.Update.format($0) }, [.reloadable],
            help: "when such an update may start, in the Pi's time zone, or `\"always\"`"),
    ].map { $0.onlyForRoot("An update restarts the nodes, so only root may change [update].") }
}
