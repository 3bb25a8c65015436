internal import AsyncHTTPClient
internal import NIOCore
internal import NIOHTTP1
internal import NIOPosix
internal import NIOSSL
internal import SharedLoop
package import Wire

/// One HTTP request over a new connection to a given address, whatever DNS says about the host name.
package struct DirectHTTPRequest: Sendable {
    /// The address to connect to.
    var address: Wire.SocketAddress
    /// The name for `Host` and SNI; nil to use the address.
    var host: HostName?
    var scheme: WebScheme
    var path: String
    var headers: [(String, String)]
    /// The body of a POST; nil for a GET.
    var body: String?
    /// The local address to connect from; nil for any.
    var source: IPAddress?
    /// The time limit for the whole exchange.
    var timeout: Duration
    /// The max size of the response body, in bytes; nil to leave the body unread.
    var maxResponseSize: Int?

    package init(
        address: Wire.SocketAddress, host: HostName? = nil, scheme: WebScheme = .http, path: String,
        headers: [(String, String)] = [], body: String? = nil, source: IPAddress? = nil, timeout: Duration,
        maxResponseSize: Int? = nil
    ) {
        (self.address, self.host, self.scheme, self.path, self.headers) = (address, host, scheme, path, headers)
        (self.body, self.source, self.timeout, self.maxResponseSize) = (body, source, timeout, maxResponseSize)
    }

    /// Sends the request. Follows no redirect.
    package func send() async -> Result<OutsideHTTPResponse, any Error> {
        var configuration = HTTPClient.Configuration()
        configuration.redirectConfiguration = .disallow
        configuration.timeout = .init(connect: TimeAmount(timeout))
        configuration.httpVersion = .http1Only
        configuration.connectionPool.retryConnectionEstablishment = false
        configuration.localAddress = source?.description
        if let host { configuration.dnsOverride = [host.description: address.ip.description] }
        var tls = TLSConfiguration.makeClientConfiguration()
        switch scheme {
        // Loading the system's roots would take longer than the request.
        case .http, .https: (tls.certificateVerification, tls.trustRoots) = (.none, .certificates([]))
        case .verifiedHTTPS(let trustRootsFile): if let trustRootsFile { tls.trustRoots = .file(trustRootsFile) }
        }
        configuration.tlsConfiguration = tls
        let group = SharedLoop.group
        let client = HTTPClient(eventLoopGroupProvider: .shared(group), configuration: configuration)
        // Not awaited: the shutdown waits for a pending connect, and a cancelled caller must not.
        defer { client.shutdown { _ in } }
        return await Timeout.run(timeout) { try await execute(on: client) }
    }

    private func execute(on client: HTTPClient) async throws -> OutsideHTTPResponse {
        let authority = host.map { "\($0):\(address.port)" } ?? address.description
        var request = HTTPClientRequest(url: "\(scheme == .http ? "http" : "https")://\(authority)\(path)")
        request.headers = HTTPHeaders([("User-Agent", "bramble"), ("Connection", "close")] + headers)
        if let body {
            request.method = .POST
            request.body = .bytes(ByteBuffer(string: body))
        }
        let response = try await client.execute(request, deadline: .distantFuture)
        var result = OutsideHTTPResponse(
            status: Int(response.status.code),
            headers: Dictionary(response.headers.map { ($0.name.lowercased(), $0.value) }) { first, _ in first })
        if let maxResponseSize {
            result.body = Array(try await response.body.collect(upTo: maxResponseSize).readableBytesView)
        }
        return result
    }
}
