internal import AsyncHTTPClient
internal import Glibc
internal import NIOCore
internal import NIOHTTP1
internal import NIOPosix
internal import NIOSSL
internal import SharedLoop
internal import Synchronization

/// An HTTP client with time and size limits. It follows no redirects, so credentials reach only the given host.
///
/// Its connections end when it is released.
public final class OutsideHTTPClient: OutsideHTTPTransport {
    /// A client certificate with its key, and the private CA that the servers' certificates come from. All are PEM.
    public struct Identity: Sendable {
        let authority: String, certificate: String, key: String

        /// Creates an identity.
        public init(authority: String, certificate: String, key: String) {
            (self.authority, self.certificate, self.key) = (authority, certificate, key)
        }

        /// Trusts any server of the CA, whatever its name, and none if a text isn't valid.
        fileprivate var configuration: TLSConfiguration {
            var tls = TLSConfiguration.makeClientConfiguration()
            tls.certificateVerification = .noHostnameVerification
            tls.trustRoots = .certificates((try? NIOSSLCertificate.fromPEMBytes(Array(authority.utf8))) ?? [])
            tls.certificateChain = ((try? NIOSSLCertificate.fromPEMBytes(Array(certificate.utf8))) ?? []).map {
                .certificate($0)
            }
            tls.privateKey = (try? NIOSSLPrivateKey(bytes: Array(key.utf8), format: .pem)).map { .privateKey($0) }
            return tls
        }
    }

    /// The max number of connections to one server. They are kept alive, and further requests wait.
    static let maxConnectionsPerHost = 16

    private let userAgent: String
    private let idleTimeout: Duration?
    private let trustRootsFile: String?
    private let identity: Identity?
    private let started = Mutex<HTTPClient?>(nil)

    /// Creates a client.
    /// - Parameters:
    ///   - userAgent: The program's name and version.
    ///   - trustRootsFile: A file of root certificates for verifying servers; nil for the system's.
    ///   - idleTimeout: How long a request may make no progress; nil for only the request's own timeout.
    ///   - identity: For mutual TLS. It replaces the root certificates.
    public init(
        userAgent: String = "bramble", trustRootsFile: String? = nil, idleTimeout: Duration? = nil,
        identity: Identity? = nil
    ) {
        self.identity = identity
        self.idleTimeout = idleTimeout
        self.userAgent = userAgent
        self.trustRootsFile = trustRootsFile
    }

    deinit {
        guard let client = started.withLock({ $0 }) else { return }
        client.shutdown { _ in }
    }

    /// Sends `request`, and returns the response whatever its status.
    public func send(_ request: OutsideHTTPRequest) async throws(OutsideHTTPError) -> OutsideHTTPResponse {
        let (client, userAgent) = (startIfNeeded(), userAgent)
        // The client's own deadline ends with the response head, and a server can send the body slowly.
        let result = await Timeout.run(request.timeout) { try await Self.execute(request, on: client, as: userAgent) }
        switch withExtendedLifetime(self, { result }) {
        case .success(let response): return response
        case .failure(let error): throw OutsideHTTPError(Self.describe(error))
        }
    }

    /// Sends `request`, and returns when the head of the response has arrived. Only the idle timeout applies.
    func open(_ request: OutsideHTTPRequest) async throws(OutsideHTTPError) -> (head: OutsideHTTPResponse, body: Body) {
        do {
            let response = try await Self.start(request, on: startIfNeeded(), as: userAgent)
            return (Self.head(of: response), Body(client: self, chunks: response.body.makeAsyncIterator()))
        } catch {
            throw OutsideHTTPError(Self.describe(error))
        }
    }

    /// The body of a response, with backpressure. Releasing it ends the request.
    struct Body {
        fileprivate let client: OutsideHTTPClient
        fileprivate var chunks: HTTPClientResponse.Body.AsyncIterator

        /// Returns the next bytes; nil at the end.
        mutating func next() async throws(OutsideHTTPError) -> [UInt8]? {
            do {
                return try await chunks.next(isolation: #isolation).map { Array($0.readableBytesView) }
            } catch {
                throw OutsideHTTPError(OutsideHTTPClient.describe(error))
            }
        }
    }

    private func startIfNeeded() -> HTTPClient {
        started.withLock { started in
            if let started { return started }
            var configuration = HTTPClient.Configuration()
            configuration.redirectConfiguration = .disallow
            configuration.timeout = .init(connect: .seconds(8))
            configuration.timeout.read = idleTimeout.map { TimeAmount($0) }
            configuration.timeout.write = configuration.timeout.read
            configuration.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit = Self.maxConnectionsPerHost
            configuration.httpVersion = .http1Only
            configuration.connectionPool.retryConnectionEstablishment = false
            if let trustRootsFile {
                var tls = TLSConfiguration.makeClientConfiguration()
                tls.trustRoots = .file(trustRootsFile)
                configuration.tlsConfiguration = tls
            }
            if let identity { configuration.tlsConfiguration = identity.configuration }
            let group = SharedLoop.group
            let client = HTTPClient(eventLoopGroupProvider: .shared(group), configuration: configuration)
            started = client
            return client
        }
    }

    private static func execute(
        _ request: OutsideHTTPRequest, on client: HTTPClient, as userAgent: String
    ) async throws -> OutsideHTTPResponse {
        let response = try await start(request, on: client, as: userAgent)
        var result = head(of: response)
        result.body = Array(try await response.body.collect(upTo: request.maxResponseSize).readableBytesView)
        return result
    }

    private static func start(
        _ request: OutsideHTTPRequest, on client: HTTPClient, as userAgent: String
    ) async throws -> HTTPClientResponse {
        var message = HTTPClientRequest(url: request.url)
        message.method = HTTPMethod(rawValue: request.method)
        message.headers.add(name: "User-Agent", value: userAgent)
        for (name, value) in request.headers { message.headers.replaceOrAdd(name: name, value: value) }
        if let body = request.body { message.body = Self.body(ByteBuffer(bytes: body)) }
        return try await client.execute(message, deadline: .distantFuture)
    }

    private static func head(of response: HTTPClientResponse) -> OutsideHTTPResponse {
        OutsideHTTPResponse(
            status: Int(response.status.code),
            headers: Dictionary(response.headers.map { ($0.name.lowercased(), $0.value) }) { first, _ in first })
    }

    /// A large body is written in slices, so that the idle timeout sees the progress of a slow upload.
    private static func body(_ bytes: ByteBuffer) -> HTTPClientRequest.Body {
        let sliceSize = 64 << 10
        guard bytes.readableBytes > sliceSize else { return .bytes(bytes) }
        let slices = AsyncStream<ByteBuffer> { stream in
            var rest = bytes
            while rest.readableBytes > 0, let slice = rest.readSlice(length: min(sliceSize, rest.readableBytes)) {
                stream.yield(slice)
            }
            stream.finish()
        }
        return .stream(slices, length: .known(Int64(bytes.readableBytes)))
    }

    /// Describes an error without its associated values, which can hold the URL or a header.
    static func describe(_ error: any Error) -> String {
        switch error {
        case let error as NIOConnectionError:
            error.connectionErrors.last.map { describe($0.error) } ?? "its name can't be resolved"
        case let error as IOError: String(cString: strerror(error.errnoCode))
        case is Timeout.Expired: "there was no answer in time"
        case let error as HTTPClientError: error.shortDescription
        case HTTPParserError.invalidEOFState: "the connection was cut"
        case is NIOTooManyBytesError: "the answer is too large"
        case is HTTPParserError: "the answer isn't valid HTTP"
        case let error as NIOSSLError where "\(error)".contains("WRONG_VERSION_NUMBER"):
            "TLS failed: the server doesn't speak HTTPS on this port, so its URL may need http://"
        case is NIOSSLError, is NIOSSLExtraError, is BoringSSLError:
            "TLS failed: its certificate isn't trusted, or this node's clock is wrong"
        case is CancellationError: "the request was cancelled"
        default: "the connection failed"
        }
    }
}
