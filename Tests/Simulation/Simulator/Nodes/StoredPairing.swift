import NodeCore
import Synchronization
import Wire

/// The pairing state on a simulated node's disk. Pairing is how nodes without a cluster key agree on one.
struct StoredPairing: Sendable {
    /// The pairing window. Shorter than in the daemon, because minutes of virtual time are slow to simulate.
    static let window = Duration.seconds(20)

    private var secret: [UInt8]
    var record: PairingRecord

    /// Generates the state for a first start.
    init(using random: inout SeededGenerator) {
        secret = (0..<32).map { _ in UInt8.random(in: .min ... .max, using: &random) }
        record = PairingRecord(using: &random)
    }

    /// Generates a new secret for a node that takes a new ID, because its card may be a clone.
    mutating func renewSecret(using random: inout SeededGenerator) { secret = StoredPairing(using: &random).secret }

    /// Parses the format of `bytes`; nil if the file is empty or malformed.
    init?(_ bytes: [UInt8]) {
        let lines = String(decoding: bytes, as: UTF8.self).split(separator: "\n")
        guard lines.count == 6, let group = UInt64(lines[1]), let key = try? ClusterKey(String(lines[2])),
            let state = PairingRecord.State(rawValue: String(lines[3]))
        else { return nil }
        secret = lines[0].split(separator: " ").compactMap { UInt8($0) }
        record = PairingRecord(group: group, key: key, state: state, isEstablished: lines[4] == "true")
        record.hasMetOthers = lines[5] == "true"
    }

    var bytes: [UInt8] {
        let lines = [
            secret.map(String.init).joined(separator: " "), "\(record.group)", record.key.text,
            record.state.rawValue, "\(record.isEstablished)", "\(record.hasMetOthers)",
        ]
        return Array(lines.joined(separator: "\n").utf8)
    }

    func setup(nonces: SeededGenerator) -> PairingSetup? {
        let source = NonceSource(nonces)
        guard let identity = PairingIdentity(bytes: secret) else { return nil }
        var setup = PairingSetup(identity: identity, record: record, makeNonce: { source.next() })
        setup.configuration.window = Self.window
        return setup
    }
}

/// A deterministic source of nonces.
private final class NonceSource: Sendable {
    private let random: Mutex<SeededGenerator>

    init(_ random: SeededGenerator) { self.random = Mutex(random) }

    func next() -> PairingNonce { random.withLock { PairingNonce(using: &$0) } }
}
