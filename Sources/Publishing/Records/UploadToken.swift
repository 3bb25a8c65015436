public import Wire

/// A token that lets a program on the local network publish. Only a hash of the secret is stored.
public struct UploadToken: Hashable, Sendable {
    /// The name that the user gave the token.
    public let name: String
    /// When it was made, in seconds since 1970; 0 if the node did not know the time.
    public let time: UInt64
    /// The SHA-256 of the secret.
    public let digest: [UInt8]

    /// The longest name, in bytes.
    public static let maxNameLength = 64
    static let digestBytes = 32

    /// A token; nil if the name or the digest has no valid length.
    public init?(name: String, time: UInt64, digest: [UInt8]) {
        guard (1...Self.maxNameLength).contains(name.utf8.count), digest.count == Self.digestBytes else { return nil }
        (self.name, self.time, self.digest) = (name, time, digest)
    }
}

/// The cluster's upload tokens, decoded from the shared records.
///
/// Each token occupies one of a hundred reusable slots, so tokens that are created and revoked with every site build
/// never fill the records.
struct TokenList {
    /// The maximum number of tokens.
    static let slotCount = 100
    static let kind = "token"

    /// The tokens in the order of their names, each with the name of its record.
    let tokens: [(record: String, token: UploadToken)]

    /// Decodes the tokens, skipping malformed records.
    init(_ records: SharedRecords) {
        tokens = records.values(of: Self.kind).compactMap { record in
            var reader = ByteReader(record.value)
            guard let name = try? reader.readString(), let time = try? reader.readInteger(UInt64.self),
                let digest = try? reader.readBytes(UploadToken.digestBytes),
                let token = UploadToken(name: name, time: time, digest: Array(digest))
            else { return nil }
            return (record.name, token)
        }.sorted { ($0.token.name, $0.token.time, $0.record) < ($1.token.name, $1.token.time, $1.record) }
    }

    /// Returns the record name of a free slot; nil if all are taken.
    ///
    /// The search starts at a position derived from the digest, so tokens created on both sides of a partition rarely
    /// collide.
    func freeSlot(for token: UploadToken) -> String? {
        let taken = Set(tokens.map(\.record))
        let first = Int(token.digest[0]) << 8 | Int(token.digest[1])
        return (0..<Self.slotCount).lazy.map { "\(Self.kind) \((first + $0) % Self.slotCount)" }.first {
            !taken.contains($0)
        }
    }

    static func value(of token: UploadToken) -> [UInt8] {
        var writer = ByteWriter(capacity: 128)
        writer.writeString(token.name)
        writer.writeInteger(token.time)
        writer.writeBytes(token.digest)
        return writer.bytes
    }
}

extension SiteReplication {
    /// The upload tokens, sorted by name.
    public var tokens: [UploadToken] { TokenList(records).tokens.map(\.token) }

    /// Adds an upload token on every node.
    /// - Returns: Nil if there are too many tokens.
    public mutating func add(_ token: UploadToken, at now: Instant) -> [Action]? {
        guard let slot = TokenList(records).freeSlot(for: token) else { return nil }
        let actions = replicate(slot, TokenList.value(of: token), at: now)
        return records[slot] == nil ? nil : actions
    }

    /// Revokes all tokens with this name on every node. A partition may have produced two.
    /// - Returns: Nil if there is no such token.
    public mutating func revokeToken(_ name: String, at now: Instant) -> [Action]? {
        let found = TokenList(records).tokens.filter { $0.token.name == name }
        guard !found.isEmpty else { return nil }
        return found.flatMap { replicate($0.record, nil, at: now) }
    }
}
