/// The rows of the settings table for the dashboard.
extension SettingDefinition {
    /// `[dashboard]`
    static let dashboard: [Self] = [
        Self(
            "dashboard.enabled", \.dashboard.isEnabled, .boolean, [.reloadable],
            help: "whether the nodes serve the dashboard and [its API](api.md)",
            comment: "Whether the nodes serve the dashboard, and on which ports. Only your own network reaches it."),
        Self("dashboard.port", \.dashboard.port, .port, [.reloadable], help: "its port"),
        Self(
            "dashboard.https_port", \.dashboard.httpsPort, .port, [.reloadable],
            help: "its port for HTTPS, with the site's certificate"),
    ]
}
