internal import Crypto
internal import FoundationEssentials
internal import Synchronization

/// The keys that protect TLS session tickets (RFC 8446 §4.6.1), so that a session resumes on any node.
///
/// Each node seals tickets with a random key of its own, and opens them with any key that it has been told. That needs no
/// agreement and no wall clock. The keys are never stored. But they are sent under the cluster key, so that key and a
/// recording of the LAN reveal them, and with them the TLS 1.2 sessions. TLS 1.3 sessions keep their forward secrecy.
public final class SessionTicketKeys: Sendable {
    private struct Key {
        let id: [UInt8]
        let secret: SymmetricKey
        let addedAt: ContinuousClock.Instant
    }

    private struct State {
        /// Oldest first, including `own`.
        var keys: [Key] = []
        var own: Key?

        mutating func add(_ key: Key) { keys = keys.suffix(SessionTicketKeys.maxKeys - 1) + [key] }

        mutating func expire(at now: ContinuousClock.Instant) {
            if let own, own.addedAt + SessionTicketKeys.sealingPeriod <= now { self.own = nil }
            while let first = keys.first, first.addedAt + SessionTicketKeys.lifetime <= now { keys.removeFirst() }
        }
    }

    /// The keys of all TLS servers in this process. The TLS library's callbacks have no context argument.
    public static let shared = SessionTicketKeys()

    /// How long a key seals new tickets, and how long it opens them.
    private static let (sealingPeriod, lifetime) = (Duration.seconds(6 * 3600), Duration.seconds(24 * 3600))
    private static let maxKeys = 256
    private static let (idSize, secretSize) = (8, 32)
    /// The bytes that sealing adds: the key's ID, a nonce and a tag.
    static let overhead = idSize + 12 + 16

    private let state = Mutex(State())

    init() {}

    /// This node's key, for ``add(_:at:)`` on other nodes; nil unless it has recently sealed a ticket. Secret.
    public func ownKey(at now: ContinuousClock.Instant = .now) -> [UInt8]? {
        state.withLock { state in
            state.expire(at: now)
            return state.own.map { own in own.id + own.secret.withUnsafeBytes { Array($0) } }
        }
    }

    /// Adds another node's key. One that is known or has the wrong size is ignored.
    public func add(_ bytes: [UInt8], at now: ContinuousClock.Instant = .now) {
        guard bytes.count == Self.idSize + Self.secretSize else { return }
        let key = Key(
            id: Array(bytes.prefix(Self.idSize)), secret: SymmetricKey(data: bytes.suffix(Self.secretSize)),
            addedAt: now)
        state.withLock { state in if !state.keys.contains(where: { $0.id == key.id }) { state.add(key) } }
    }

    /// Forgets all keys, because a node that knows them may no longer be trusted.
    public func removeAll() { state.withLock { $0 = State() } }

    /// Encrypts a session into a ticket.
    func seal(_ session: some DataProtocol, at now: ContinuousClock.Instant = .now) -> [UInt8]? {
        let key = state.withLock { state in
            state.expire(at: now)
            if let own = state.own { return own }
            let id = (0..<Self.idSize).map { _ in UInt8.random(in: 0...255) }
            let key = Key(id: id, secret: SymmetricKey(size: .bits256), addedAt: now)
            state.add(key)
            state.own = key
            return key
        }
        return (try? ChaChaPoly.seal(session, using: key.secret)).map { key.id + $0.combined }
    }

    /// Decrypts a ticket; nil if its key is unknown or it is forged.
    func open(_ ticket: [UInt8], at now: ContinuousClock.Instant = .now) -> [UInt8]? {
        let key = state.withLock { state in
            state.expire(at: now)
            return state.keys.last { ticket.starts(with: $0.id) }
        }
        guard let key, let box = try? ChaChaPoly.SealedBox(combined: ticket.dropFirst(Self.idSize)) else { return nil }
        return (try? ChaChaPoly.open(box, using: key.secret)).map { Array($0) }
    }
}
