/// Where a node serves the dashboard.
public struct DashboardStatus: Codable, Hashable, Sendable {
    /// The address to open, such as `http://bramble.local:7380`.
    public var url: String
    /// The port for HTTP; nil if it can't be used.
    public var port: UInt16?
    /// The port for HTTPS; nil if HTTPS is off, or the port can't be used.
    public var httpsPort: UInt16?

    /// Creates the status for a host name or address as it appears in a URL; nil if there is no port.
    public init?(host: String, port: UInt16?, httpsPort: UInt16?) {
        guard let url = port.map({ "http://\(host):\($0)" }) ?? httpsPort.map({ "https://\(host):\($0)" }) else {
            return nil
        }
        (self.url, self.port, self.httpsPort) = (url, port, httpsPort)
    }

    enum CodingKeys: String, CodingKey {
        case url, port
        case httpsPort = "https_port"
    }
}
