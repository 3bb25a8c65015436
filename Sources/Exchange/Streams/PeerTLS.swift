internal import NIOCore
internal import NIOSSL
internal import Synchronization
internal import Wire

/// TLS with a cluster key as the pre-shared key, which authenticates both sides without certificates.
enum PeerTLS {
    /// Makes the handler for an inbound connection. It accepts any of the keys and stores the one used in
    /// `authenticatedKey`.
    ///
    /// Each connection gets a new context. A shared one would issue session tickets, which let a client resume for two
    /// hours even after its key was dropped.
    static func makeServerHandler(_ sealingKeys: SealingKeys, authenticatedKey: AuthenticatedKey) throws
        -> NIOSSLServerHandler
    {
        var configuration = configuration
        configuration.applicationProtocols = [tunnelProtocol]
        configuration.pskServerProvider = { context in
            guard let key = sealingKeys.keys.first(where: { $0.fingerprint == context.clientIdentity }) else {
                throw StreamError.keyRefused
            }
            authenticatedKey.set(key)
            return PSKServerIdentityResponse(key: NIOSSLSecureBytes(key.tlsPreSharedKey))
        }
        return NIOSSLServerHandler(context: try NIOSSLContext(configuration: configuration))
    }

    /// Makes the handler for an outbound connection. `isTunnel` requests a tunnel to an app through ALPN.
    static func makeClientHandler(_ key: ClusterKey, isTunnel: Bool = false) throws -> NIOSSLClientHandler {
        var configuration = configuration
        if isTunnel { configuration.applicationProtocols = [tunnelProtocol] }
        configuration.pskClientProvider = { _ in
            PSKClientIdentityResponse(key: NIOSSLSecureBytes(key.tlsPreSharedKey), identity: key.fingerprint)
        }
        return try NIOSSLClientHandler(context: NIOSSLContext(configuration: configuration), serverHostname: nil)
    }

    /// The ALPN identifier of a tunnel to an app. Versions without apps don't negotiate it.
    static let tunnelProtocol = "bramble-app/1"

    private static var configuration: TLSConfiguration {
        var configuration = TLSConfiguration.makePreSharedKeyConfiguration()
        // BoringSSL has no pre-shared keys in TLS 1.3.
        configuration.minimumTLSVersion = .tlsv12
        configuration.maximumTLSVersion = .tlsv12
        configuration.cipherSuites = "ECDHE-PSK-CHACHA20-POLY1305"
        configuration.shutdownTimeout = .milliseconds(200)
        return configuration
    }
}

/// Holds the cluster key with which a connection's peer authenticated.
final class AuthenticatedKey: Sendable {
    private let key = Mutex<ClusterKey?>(nil)

    func set(_ key: ClusterKey) { self.key.withLock { $0 = key } }

    /// Whether the key is still one of the valid keys.
    func isAmong(_ sealingKeys: SealingKeys) -> Bool { key.withLock { $0 }.map(sealingKeys.keys.contains) ?? false }
}
