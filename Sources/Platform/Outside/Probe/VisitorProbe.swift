internal import AsyncHTTPClient
internal import Glibc
internal import NIOCore
internal import NIOPosix
internal import NIOSSL
public import Wire

/// Whether a request uses TLS, and whether the server's certificate is verified.
public enum WebScheme: Hashable, Sendable {
    /// Plain HTTP.
    case http
    /// HTTPS with any certificate.
    case https
    /// HTTPS with a certificate that is valid for the host, by the roots in this file or else the system's.
    case verifiedHTTPS(trustRootsFile: String? = nil)
}

/// Requests `/.bramble/health` from an IP address, as a visitor of a site would.
public struct VisitorProbe: Hashable, Sendable {
    /// An HTTP response to the probe.
    public struct Answer: Hashable, Sendable {
        /// The status code.
        public var status: Int
        /// The node that answered, from `X-Served-By`; nil if the server isn't Bramble. Printable ASCII.
        public var node: String?
        /// The home that answered, from `X-Served-From`; nil if it is linked to no other. Printable ASCII.
        public var home: String?

        /// Creates an answer.
        public init(status: Int, node: String? = nil, home: String? = nil) {
            (self.status, self.node, self.home) = (status, node, home)
        }

        /// Whether a node of some cluster answered, and not a router's own page or another server.
        public var isBramble: Bool { node != nil }

        /// Whether a node of some cluster answered that it serves.
        public var isHealthy: Bool { isBramble && status == 200 }
    }

    /// The result of a probe.
    public enum Outcome: Hashable, Sendable {
        /// A web server answered.
        case answered(Answer)
        /// The connection was refused.
        case refused
        /// There was no connection, or no response, in time.
        case timedOut
        /// A router on the way rejected the connection, or the prober has no route to the address.
        case unreachable
        /// The TLS handshake failed.
        case tlsFailed
        /// The certificate isn't valid for the host. Only with `WebScheme.verifiedHTTPS`.
        case untrustedCertificate
        /// Something accepted the connection, but sent no valid response.
        case notHTTP
    }

    /// The address to connect to.
    public var address: Wire.SocketAddress
    /// The site's name, for `Host` and SNI; nil to use the address.
    public var host: HostName?
    /// The protocol.
    public var scheme: WebScheme
    /// The time limit for the whole probe.
    public var timeout: Duration

    /// Creates a probe.
    public init(address: Wire.SocketAddress, host: HostName?, scheme: WebScheme, timeout: Duration = .seconds(4)) {
        (self.address, self.host, self.scheme, self.timeout) = (address, host, scheme, timeout)
    }

    /// Sends the request over a new connection.
    public func run() async -> Outcome {
        let request = DirectHTTPRequest(
            address: address, host: host, scheme: scheme, path: "/.bramble/health", timeout: timeout)
        switch await request.send() {
        case .success(let response):
            func name(_ field: String) -> String? { response.headers[field].map { RemoteText.sanitized($0) } }
            return .answered(Answer(status: response.status, node: name("x-served-by"), home: name("x-served-from")))
        case .failure(let error): return Self.outcome(of: error)
        }
    }

    private static func outcome(of error: any Error) -> Outcome {
        switch error {
        case let error as NIOConnectionError: error.connectionErrors.last.map { outcome(of: $0.error) } ?? .unreachable
        case let error as IOError:
            switch error.errnoCode {
            case ECONNREFUSED: .refused
            case ETIMEDOUT: .timedOut
            case ECONNRESET, EPIPE: .notHTTP
            default: .unreachable
            }
        case is Timeout.Expired, is CancellationError: .timedOut
        case let error as HTTPClientError:
            [.connectTimeout, .tlsHandshakeTimeout, .getConnectionFromPoolTimeout].contains(error)
                ? .timedOut : .notHTTP
        case is NIOSSLExtraError: .untrustedCertificate
        case is NIOSSLError, is BoringSSLError:
            "\(error)".firstRange(of: "CERTIFICATE_VERIFY_FAILED") == nil ? .tlsFailed : .untrustedCertificate
        default: .notHTTP
        }
    }
}
