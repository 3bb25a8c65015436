internal import Crypto
package import NIOSSL
internal import SiteRules
internal import Synchronization
public import Wire

/// Selects the certificate for a TLS connection, by local address and by SNI host name.
///
/// A client keeps the certificate and its verification result with a session. So sessions only resume until the source or
/// an installed certificate changes.
public final class ServerCertificateStore: Sendable {
    /// Returns the default certificate for a local address; nil if there is none yet. It is called on an event loop,
    /// and a usable result is cached per address.
    public typealias Source = @Sendable (IPAddress?) -> ServerCertificate?

    private struct ContextKey: Hashable {
        let address: IPAddress?
        let offersHTTP2: Bool
    }

    private struct State {
        var source: Source
        /// Nil until `setSource` is called.
        var sourceID: [UInt8]?
        /// The installed certificates with their intermediates, as DER.
        var chains: [UInt8] = [] { didSet { contexts = [:] } }
        /// The source's results. They outlast the contexts, because a browser's exception is for one certificate.
        var defaults: [IPAddress?: ServerCertificate] = [:]
        var contexts: [ContextKey: NIOSSLContext] = [:]

        /// The same on all nodes that have the same certificates.
        var sessionIDContext: [UInt8] { Array(SHA256.hash(data: (sourceID ?? []) + chains)) }
    }

    private let state: Mutex<State>
    private let sniCertificates = SNICertificates()

    /// Creates a store that takes its certificates from `source`.
    public init(_ source: @escaping Source = { _ in nil }) { state = Mutex(State(source: source)) }

    /// Replaces the source of certificates for new connections.
    /// - Parameters:
    ///   - id: What the source's certificates on all nodes have in common: the one chain, or their CA.
    ///   - source: The new source.
    public func setSource(id: [UInt8], _ source: @escaping Source) {
        state.withLock { $0 = State(source: source, sourceID: id, chains: $0.chains) }
    }

    /// Serves `certificate` to clients that request one of `names` by SNI, overriding the source. Certificates
    /// installed earlier are removed, unless `keepingExisting` is set.
    /// - Returns: A user-facing reason if the certificate can't be used, in which case nothing changes; otherwise nil.
    public func install(_ certificate: ServerCertificate, for names: [String], keepingExisting: Bool = false) -> String?
    {
        if let problem = certificate.problem { return problem }
        guard let chain = certificate.chainDER,
            sniCertificates.install(certificate, for: names, keepingExisting: keepingExisting)
        else { return "it can't be read" }
        state.withLock { $0.chains = (keepingExisting ? $0.chains : []) + chain }
        return nil
    }

    /// Removes all certificates that were installed for names.
    public func removeInstalled() {
        sniCertificates.removeAll()
        state.withLock { $0.chains = [] }
    }

    /// Whether ``setSource(id:_:)`` has been called.
    public var hasSource: Bool { state.withLock { $0.sourceID != nil } }

    /// The cached TLS context for connections to a local address; nil if there is no usable certificate.
    package func sslContext(for address: IPAddress?, offersHTTP2: Bool = true) -> NIOSSLContext? {
        let key = ContextKey(address: address, offersHTTP2: offersHTTP2)
        return state.withLock { state in
            if let cached = state.contexts[key] { return cached }
            guard let certificate = state.defaults[address] ?? state.source(address),
                let context = try? certificate.makeSSLContext(overriddenBy: sniCertificates, offersHTTP2: offersHTTP2)
            else { return nil }
            BoringSSLOptions.setSessionIDContext(state.sessionIDContext, of: context)
            state.defaults[address] = certificate
            state.contexts[key] = context
            return context
        }
    }
}

/// The certificates that are selected by Server Name Indication (RFC 6066 §3).
final class SNICertificates: Sendable {
    private let overrides = Mutex<[String: NIOSSLContextConfigurationOverride]>([:])

    /// Maps `names` to the certificate. Returns false if it can't be loaded.
    func install(_ certificate: ServerCertificate, for names: [String], keepingExisting: Bool) -> Bool {
        guard let sources = try? certificate.sslSources() else { return false }
        var configuration = NIOSSLContextConfigurationOverride()
        (configuration.certificateChain, configuration.privateKey) = (sources.chain, sources.key)
        overrides.withLock { [configuration] overrides in
            if !keepingExisting { overrides = [:] }
            for name in names { overrides[name] = configuration }
        }
        return true
    }

    func removeAll() { overrides.withLock { $0 = [:] } }

    /// The TLS configuration override for a host name; no changes for an unknown name or without SNI.
    func configurationOverride(for name: String?) -> NIOSSLContextConfigurationOverride {
        guard let name = name?.lowercased() else { return .noChanges }
        // RFC 6066 forbids a trailing dot, but some clients send it.
        let host = RuleRequest.withoutTrailingDot(name)
        return overrides.withLock { $0[host] ?? $0["*" + host.drop { $0 != "." }] ?? .noChanges }
    }
}
