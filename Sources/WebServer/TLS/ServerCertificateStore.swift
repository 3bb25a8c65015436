internal import NIOSSL
internal import Synchronization
public import Wire

/// Finds the certificate for a connection to an address of this node.
public final class ServerCertificates: Sendable {
    /// Gives the certificate for whoever has asked for this address; nil if there is none yet. It is called once for each address, on an
    /// event loop.
    public typealias Source = @Sendable (IPAddress?) -> ServerCertificate?

    private struct State {
        var source: Source
        var contexts: [IPAddress?: NIOSSLContext] = [:]
        var areThere = false
    }

    private let state: Mutex<State>
    private let named = NamedCertificate()

    /// The certificates of this source.
    public init(_ source: @escaping Source = { _ in nil }) { state = Mutex(State(source: source)) }

    /// From now on, new connections get certificates of this source.
    public func use(_ source: @escaping Source) { state.withLock { $0 = State(source: source, areThere: true) } }

    /// From now on, browsers that ask for one of these names get this certificate, whatever the source has. The last one for other names
    /// is forgotten, unless this one is an `addition`.
    /// - Returns: why it can't be used, for people; nil if it can. Then all is as it was before.
    public func use(_ certificate: ServerCertificate, for names: [String], addition: Bool = false) -> String? {
        if let problem = certificate.problem { return problem }
        return named.use(certificate, for: names, addition: addition) ? nil : "it can't be read"
    }

    /// Whether there are any.
    var areThere: Bool { state.withLock { $0.areThere } }

    func context(for address: IPAddress?) -> NIOSSLContext? {
        state.withLock { state in
            if let known = state.contexts[address] { return known }
            guard let context = try? state.source(address)?.context(before: named) else { return nil }
            state.contexts[address] = context
            return context
        }
    }
}

/// A certificate for some names alone, chosen by what a browser says first (RFC 6066 §3).
final class NamedCertificate: Sendable {
    private let answers = Mutex<[String: NIOSSLContextConfigurationOverride]>([:])

    func use(_ certificate: ServerCertificate, for names: [String], addition: Bool) -> Bool {
        guard let parts = try? certificate.parts() else { return false }
        var answer = NIOSSLContextConfigurationOverride()
        (answer.certificateChain, answer.privateKey) = (parts.chain, parts.key)
        answers.withLock { [answer] answers in
            if !addition { answers = [:] }
            for name in names { answers[name] = answer }
        }
        return true
    }

    /// What is different for this name; nothing for all others, and for an address.
    func answer(to name: String?) -> NIOSSLContextConfigurationOverride {
        guard let name = name?.lowercased() else { return .noChanges }
        return answers.withLock { $0[name] ?? .noChanges }
    }
}
