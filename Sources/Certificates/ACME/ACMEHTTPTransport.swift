internal import AsyncHTTPClient
internal import FoundationEssentials
internal import Glibc
internal import NIOCore
internal import NIOHTTP1
internal import NIOPosix
internal import NIOSSL
internal import ClusterState

/// Provides a short-lived `ACMETransport` over HTTPS.
public enum ACMEHTTPTransport {
    private static let maxResponseSize = 256 << 10

    /// Runs `body` with a transport, and closes its connections afterwards.
    /// - Parameters:
    ///   - userAgent: The program's name and version (RFC 8555 §6.1).
    ///   - trustRootsFile: A file of root certificates for verifying the ACME server; nil for the system's.
    public static func withTransport<Result: Sendable>(
        as userAgent: String, trusting trustRootsFile: String?,
        _ body: (@escaping ACMETransport) async throws(ACMEError) -> Result
    ) async throws(ACMEError) -> Result {
        // ACME requests are rare, so use a temporary event loop instead of keeping a thread.
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        var configuration = HTTPClient.Configuration()
        configuration.redirectConfiguration = .disallow
        configuration.timeout = .init(connect: .seconds(10), read: .seconds(30))
        configuration.httpVersion = .http1Only
        if let trustRootsFile {
            var tls = TLSConfiguration.makeClientConfiguration()
            tls.trustRoots = .file(trustRootsFile)
            configuration.tlsConfiguration = tls
        }
        let client = HTTPClient(eventLoopGroupProvider: .shared(group), configuration: configuration)
        let outcome: Swift.Result<Result, ACMEError>
        do throws(ACMEError) {
            outcome = .success(
                try await body { (request) async throws(ACMEError) in
                    try await send(request, using: client, as: userAgent)
                })
        } catch {
            outcome = .failure(error)
        }
        try? await client.shutdown()
        try? await group.shutdownGracefully()
        return try outcome.get()
    }

    private static func send(
        _ request: ACMERequest, using client: HTTPClient, as userAgent: String
    ) async throws(ACMEError) -> ACMEResponse {
        var message = HTTPClientRequest(url: request.url)
        message.headers.add(name: "User-Agent", value: userAgent)
        if let body = request.body {
            message.method = .POST
            message.headers.add(name: "Content-Type", value: "application/jose+json")
            message.body = .bytes(ByteBuffer(bytes: body))
        }
        do {
            let response = try await client.execute(message, timeout: .seconds(60))
            let body = try await response.body.collect(upTo: maxResponseSize)
            return ACMEResponse(
                status: Int(response.status.code), nonce: response.headers.first(name: "Replay-Nonce"),
                location: response.headers.first(name: "Location"),
                retryAfter: response.headers.first(name: "Retry-After").flatMap {
                    RetryAfter.seconds($0, now: Int64(Date().timeIntervalSince1970))
                }, body: Array(body.readableBytesView))
        } catch {
            throw ACMEError(.unreachable, userMessage(for: error))
        }
    }

    /// Describes a transport error for the user.
    private static func userMessage(for error: any Error) -> String {
        switch error {
        case let error as NIOConnectionError:
            guard let last = error.connectionErrors.last?.error else { return "there is no address for \(error.host)" }
            return userMessage(for: last)
        case let error as IOError: return String(cString: strerror(error.errnoCode))
        case let error as HTTPClientError: return error.shortDescription
        case is NIOSSLError, is NIOSSLExtraError, is BoringSSLError:
            return "its own certificate isn't one that this system trusts"
        default: return "\(error)"
        }
    }
}
