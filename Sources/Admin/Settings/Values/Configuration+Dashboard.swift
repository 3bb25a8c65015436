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
}
