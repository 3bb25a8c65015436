public import Wire

/// What the cluster knows of a token, with which a program on the local network may publish: never the secret itself.
public struct UploadToken: Hashable, Sendable {
    /// What people call it.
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

/// The tokens of a cluster, as the shared records hold them.
///
/// Each has one of a hundred places. A place is used again after a token has gone, so that tokens which come and go with every
/// build of a site never fill the records.
struct TokenList {
    /// So many can be there at once.
    static let slotCount = 100
    static let kind = "token"

    /// The tokens in the order of their names, each with the name of its record.
    let tokens: [(record: String, token: UploadToken)]

    /// The list that these records hold. What does not make sense in it is passed over.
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

    /// Where a new token goes; nil if there is no room. The digest decides where the search begins: two that are made in the two
    /// parts of a split network hardly ever get the same place.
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
    /// With which tokens a program may publish, in the order of their names.
    public var tokens: [UploadToken] { TokenList(records).tokens.map(\.token) }

    /// Lets programs publish with this token, on every node.
    /// - Returns: nil if there are too many.
    public mutating func add(_ token: UploadToken, at now: Instant) -> [Action]? {
        guard let slot = TokenList(records).freeSlot(for: token) else { return nil }
        let actions = replicate(slot, TokenList.value(of: token), at: now)
        return records[slot] == nil ? nil : actions
    }

    /// Lets nobody publish with the tokens of this name any more, on every node. A split network may have made two.
    /// - Returns: nil if there is none.
    public mutating func revokeToken(_ name: String, at now: Instant) -> [Action]? {
        let found = TokenList(records).tokens.filter { $0.token.name == name }
        guard !found.isEmpty else { return nil }
        return found.flatMap { replicate($0.record, nil, at: now) }
    }
}
