internal import NIOCore
internal import NIOSSL
internal import Synchronization
internal import Wire

/// TLS in which both sides prove that they have a cluster key, without certificates.
enum PeerTLS {
    /// For a connection that came in: any of the keys will do. `proven` learns which one it was.
    ///
    /// The context is made anew for each connection: one that is shared hands out session tickets, with which a client gets in
    /// again for two hours, whatever became of its key.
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
            return PSKServerIdentityResponse(key: NIOSSLSecureBytes(key.streamSecret))
        }
        return NIOSSLServerHandler(context: try NIOSSLContext(configuration: configuration))
    }

    /// For a connection to another node, with one of the keys. `isTunnel`: it is to become one to an app there.
    static func makeClientHandler(_ key: ClusterKey, isTunnel: Bool = false) throws -> NIOSSLClientHandler {
        var configuration = configuration
        if isTunnel { configuration.applicationProtocols = [tunnelProtocol] }
        configuration.pskClientProvider = { _ in
            PSKClientIdentityResponse(key: NIOSSLSecureBytes(key.streamSecret), identity: key.fingerprint)
        }
        return try NIOSSLClientHandler(context: NIOSSLContext(configuration: configuration), serverHostname: nil)
    }

    /// What a connection that leads to an app calls itself. A version without apps has never heard of it.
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

/// The key that the other side of a connection has proven to have.
final class AuthenticatedKey: Sendable {
    private let key = Mutex<ClusterKey?>(nil)

    func set(_ key: ClusterKey) { self.key.withLock { $0 = key } }

    /// Whether it is still one of these.
    func isAmong(_ sealingKeys: SealingKeys) -> Bool { key.withLock { $0 }.map(sealingKeys.keys.contains) ?? false }
}
