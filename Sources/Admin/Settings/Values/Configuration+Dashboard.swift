extension Configuration {
    /// The `[dashboard]` section.
    public struct DashboardSettings: Hashable, Sendable {
        /// Whether the nodes serve the dashboard and its API.
        public var isEnabled = true
        /// The port for HTTP.
        public var port: UInt16 = Self.defaultPort
        /// The default of `port`.
        public static let defaultPort: UInt16 = 7380
        /// The port for HTTPS, which is used while `[https]` is enabled.
        public var httpsPort: UInt16 = 7381
    }

    /// Names what else these settings use a TCP port for, such as "the app shop"; nil if the dashboard may have it.
    ///
    /// A conflict is no error, because a configuration may be older than the dashboard.
    public func nonDashboardUse(ofPort port: UInt16) -> String? {
        if port == http.port || https.isEnabled && port == https.port { return "the site" }
        if port == cluster.port || port == cluster.port &+ 1 { return "the nodes' own traffic" }
        if let app = apps.first(where: { $0.port == port }) { return "the app \(app.name)" }
        if services.contains(where: { [$0.port, $0.targetPort, $0.checkPort].contains(port) }) { return "a service" }
        return tunnels.first { $0.port == port || $0.readinessPort == port }.map { "the tunnel \($0.name)" }
    }
}
