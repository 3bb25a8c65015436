internal import NIOSSL
internal import Synchronization
public import Wire

/// Finds the certificate for a connection to an address of this node.
public final class ServerCertificateStore: Sendable {
    /// Gives the certificate for whoever has asked for this address; nil if there is none yet. It is called once for each address, on an
    /// event loop.
    public typealias Source = @Sendable (IPAddress?) -> ServerCertificate?

    private struct State {
        var source: Source
        var contexts: [IPAddress?: NIOSSLContext] = [:]
        var hasSource = false
    }

    private let state: Mutex<State>
    private let sniCertificates = SNICertificates()

    /// The certificates of this source.
    public init(_ source: @escaping Source = { _ in nil }) { state = Mutex(State(source: source)) }

    /// From now on, new connections get certificates of this source.
    public func setSource(_ source: @escaping Source) { state.withLock { $0 = State(source: source, hasSource: true) } }

    /// From now on, browsers that ask for one of these names get this certificate, whatever the source has. The last one for other names
    /// is forgotten, unless this one is an `addition`.
    /// - Returns: why it can't be used, for people; nil if it can. Then all is as it was before.
    public func install(_ certificate: ServerCertificate, for names: [String], keepingExisting: Bool = false) -> String?
    {
        if let problem = certificate.problem { return problem }
        return sniCertificates.install(certificate, for: names, keepingExisting: keepingExisting)
            ? nil : "it can't be read"
    }

    /// Whether there are any.
    var hasSource: Bool { state.withLock { $0.hasSource } }

    func sslContext(for address: IPAddress?) -> NIOSSLContext? {
        state.withLock { state in
            if let known = state.contexts[address] { return known }
            guard let context = try? state.source(address)?.makeSSLContext(overriddenBy: sniCertificates) else {
                return nil
            }
            state.contexts[address] = context
            return context
        }
    }
}

/// A certificate for some names alone, chosen by what a browser says first (RFC 6066 §3).
final class SNICertificates: Sendable {
    private let overrides = Mutex<[String: NIOSSLContextConfigurationOverride]>([:])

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

    /// What is different for this name; nothing for all others, and for an address.
    func configurationOverride(for name: String?) -> NIOSSLContextConfigurationOverride {
        guard let name = name?.lowercased() else { return .noChanges }
        return overrides.withLock { $0[name] ?? .noChanges }
    }
}
