public import NodeCore
public import Wire

/// A node's saved state of pairing, in which nodes without a cluster key agree on one: the node's X25519 key, the group
/// of nodes that it has paired with, and that group's cluster key.
public struct PairingFile: Hashable, Sendable {
    /// The node's X25519 private key (32 bytes).
    public let secret: [UInt8]
    /// The node's pairing group.
    public private(set) var record: PairingRecord

    /// The identity that this node presents to nodes with which it shares no cluster key.
    public var identity: PairingIdentity? { PairingIdentity(bytes: secret) }

    /// Creates the state from a private key and a group.
    public init(secret: [UInt8], record: PairingRecord) {
        (self.secret, self.record) = (secret, record)
    }

    /// Generates a new private key and a new group.
    ///
    /// The group's number is derived from its key, where versions without the dashboard chose it at random. Both spread
    /// to all nodes that join, so each can tell which version has created its cluster.
    public init(using random: inout some RandomNumberGenerator) {
        secret = (0..<32).map { _ in UInt8.random(in: .min ... .max, using: &random) }
        record = PairingRecord(using: &random)
        record.group = record.key.pairingGroup
    }

    /// Parses the format of `text`; nil if it is malformed.
    init?(text: String) {
        var fields: [Substring: Substring] = [:]
        for line in text.split(separator: "\n") where !line.hasPrefix("#") {
            let parts = line.split(separator: " ")
            if parts.count == 2 { fields[parts[0]] = parts[1] }
        }
        guard let secret = fields["secret"].flatMap({ Self.bytes(hexadecimal: $0) }),
            PairingIdentity(bytes: secret) != nil,
            let group = fields["group"].flatMap({ UInt64($0, radix: 16) }),
            let key = fields["key"].flatMap({ try? ClusterKey(String($0)) }),
            let status = fields["standing"].flatMap({ PairingRecord.State(rawValue: String($0)) })
        else { return nil }
        self.secret = secret
        record = PairingRecord(
            group: group, key: key, state: status, isEstablished: fields["established"] == "true")
        record.hasMetOthers = fields["met"] == "true"
        record.isConfigured = fields["configured"] == "true"
        record.isProvisional = fields["provisional"] == "true"
    }

    /// The file's contents. Secret.
    var text: String {
        """
        # This node's pairing, and the key that it got. Keep it secret. Written by bramble.
        secret \(secret.map(\.hexadecimal).joined())
        group \(String(record.group, radix: 16))
        key \(record.key.text)
        standing \(record.state.rawValue)
        established \(record.isEstablished)
        met \(record.hasMetOthers)
        configured \(record.isConfigured)
        \(record.isProvisional ? "provisional true\n" : "")
        """
    }

    private static func bytes(hexadecimal text: Substring) -> [UInt8]? {
        let digits = text.compactMap(\.hexDigitValue)
        guard digits.count == text.count, digits.count.isMultiple(of: 2) else { return nil }
        return stride(from: 0, to: digits.count, by: 2).map { UInt8(digits[$0] * 16 + digits[$0 + 1]) }
    }
}
