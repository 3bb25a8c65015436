public import Wire

/// Requests one page from the web server at an address. Over HTTPS, it accepts any certificate.
public struct PageRequest: Hashable, Sendable {
    /// The name for `Host` and SNI; nil to use the address.
    public var host: HostName?
    /// The percent-encoded path, with its query.
    public var path: String
    /// Whether to use HTTPS.
    public var isSecure: Bool
    /// The max size of the body, in bytes; nil to leave it unread.
    public var maxBodySize: Int?

    /// Creates a request.
    public init(host: HostName?, path: String, isSecure: Bool, maxBodySize: Int? = nil) {
        (self.host, self.path, self.isSecure, self.maxBodySize) = (host, path, isSecure, maxBodySize)
    }

    /// Sends the request over a new connection, and returns the response whatever its status. Follows no redirect.
    public func send(to address: SocketAddress, timeout: Duration) async -> Result<
        OutsideHTTPResponse, OutsideHTTPError
    > {
        let request = DirectHTTPRequest(
            address: address, host: host, scheme: isSecure ? .https : .http, path: path, timeout: timeout,
            maxResponseSize: maxBodySize)
        return await request.send().mapError { OutsideHTTPError(OutsideHTTPClient.describe($0)) }
    }
}
