internal import NIOCore
package import NIOSSL
internal import Synchronization
internal import Wire

/// TLS with a pre-shared key, which authenticates both sides without certificates. Between nodes, it is a cluster key.
package enum PeerTLS {
    /// Makes the handler for an inbound connection. It accepts any of the keys and stores the one used in
    /// `authenticatedKey`.
    static func makeServerHandler(_ sealingKeys: SealingKeys, authenticatedKey: AuthenticatedKey) throws
        -> NIOSSLServerHandler
    {
        try makeServerHandler(protocols: [tunnelProtocol]) { identity in
            guard let key = sealingKeys.keys.first(where: { $0.fingerprint == identity }) else { return nil }
            authenticatedKey.set(key)
            return key.tlsPreSharedKey
        }
    }

    /// Makes the handler for an inbound connection. `key` returns the key for the client's identity; nil to refuse it.
    ///
    /// Each connection gets a new context. A shared one would issue session tickets, which let a client resume for two
    /// hours even after its key was dropped.
    package static func makeServerHandler(protocols: [String] = [], key: @escaping @Sendable (String) -> [UInt8]?)
        throws
        -> NIOSSLServerHandler
    {
        var configuration = configuration
        configuration.applicationProtocols = protocols
        configuration.pskServerProvider = { context in
            guard let key = key(context.clientIdentity) else { throw StreamError.keyRefused }
            return PSKServerIdentityResponse(key: NIOSSLSecureBytes(key))
        }
        return NIOSSLServerHandler(context: try NIOSSLContext(configuration: configuration))
    }

    /// Makes the handler for an outbound connection. `isTunnel` requests a tunnel to an app through ALPN.
    static func makeClientHandler(_ key: ClusterKey, isTunnel: Bool = false) throws -> NIOSSLClientHandler {
        try makeClientHandler(
            identity: key.fingerprint, key: key.tlsPreSharedKey, protocols: isTunnel ? [tunnelProtocol] : [])
    }

    /// Makes the handler for an outbound connection. The identity is sent unencrypted.
    package static func makeClientHandler(identity: String, key: [UInt8], protocols: [String] = []) throws
        -> NIOSSLClientHandler
    {
        var configuration = configuration
        configuration.applicationProtocols = protocols
        configuration.pskClientProvider = { _ in
            PSKClientIdentityResponse(key: NIOSSLSecureBytes(key), identity: identity)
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
