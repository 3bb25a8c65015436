/// The rows of the settings table for the dashboard.
extension SettingDefinition {
    /// `[dashboard]`
    static let dashboard: [Self] = [
        Self(
            "dashboard.enabled", \.dashboard.isEnabled, .boolean, [.reloadable, .locksOut],
            help: "whether the nodes serve the dashboard and [its API](api.md)",
            comment: "Whether the nodes serve the dashboard, and on which ports. Only your own network reaches it."),
        Self("dashboard.port", \.dashboard.port, .port, [.reloadable, .locksOut], help: "its port"),
        Self(
            "dashboard.https_port", \.dashboard.httpsPort, .port, [.reloadable, .locksOut],
            help: "its port for HTTPS, with the site's certificate"),
    ].map { $0.onlyForRoot("Whoever has the dashboard's port gets its sessions, so only root may change [dashboard].") }
}
