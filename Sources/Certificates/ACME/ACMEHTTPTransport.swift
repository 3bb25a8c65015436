internal import AsyncHTTPClient
internal import FoundationEssentials
internal import Glibc
internal import NIOCore
internal import NIOHTTP1
internal import NIOPosix
internal import NIOSSL
internal import Publishing

/// Connections to an issuer over HTTPS, for as long as one visit takes.
public enum ACMEHTTPTransport {
    private static let maxResponseSize = 256 << 10

    /// Does some work with connections that end with it.
    /// - Parameters:
    ///   - agent: the program's name and version (RFC 8555 §6.1).
    ///   - trusted: a file with the certificates that an issuer's server may have; nil for those that the system knows.
    public static func withTransport<Result: Sendable>(
        as userAgent: String, trusting trustRootsFile: String?,
        _ body: (@escaping ACMETransport) async throws(ACMEError) -> Result
    ) async throws(ACMEError) -> Result {
        // Threads of its own: they end with the visit, and there is hardly ever one.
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

    /// Why there was no answer, as people say it.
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
