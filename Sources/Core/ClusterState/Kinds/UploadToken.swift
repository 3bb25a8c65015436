public import Wire

/// A token that lets a program publish, or use the dashboard's API. Only a hash of the secret is stored.
public struct UploadToken: Hashable, Sendable {
    /// The name that the user gave the token.
    public let name: String
    /// When the token was created, in seconds since 1970; 0 if the node did not know the time.
    public let time: UInt64
    /// The SHA-256 of the secret.
    public let digest: [UInt8]
    /// What the token allows.
    public let scope: TokenScope

    /// The maximum name length in bytes.
    public static let maxNameLength = 64
    static let digestByteCount = 32

    /// Creates a token; nil if the name or the digest has an invalid length.
    public init?(name: String, time: UInt64, digest: [UInt8], scope: TokenScope = .sites) {
        guard (1...Self.maxNameLength).contains(name.utf8.count), digest.count == Self.digestByteCount else {
            return nil
        }
        (self.name, self.time, self.digest, self.scope) = (name, time, digest, scope)
    }

    /// The slots that this token belongs in.
    public var group: TokenSlot.Group { scope == .sites ? .unscoped : scope.isPublishing ? .scoped : .local }
}

extension UploadToken: RecordValue {
    /// The first word of the records' names.
    public static let kind = "token"
    /// A token fits into one record.
    public static let isMultipart = false
    /// A token's version is its place in the order of changes, in all homes.
    public static let isOrderedByTime = true

    /// The maximum number of tokens. Each occupies a reusable slot, so tokens that are created and revoked with every
    /// site build never fill the records.
    public static let slotCount = 100

    /// Decodes a token.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        var (name, scope) = (try reader.readString(), TokenScope.sites)
        if name.isEmpty {
            guard let stated = TokenScope(try reader.readString() + reader.readString()), stated != .sites else {
                throw .badValue
            }
            (name, scope) = (try reader.readString(), stated)
        }
        let (time, digest) = (try reader.readInteger(UInt64.self), Array(try reader.readBytes(Self.digestByteCount)))
        guard let token = UploadToken(name: name, time: time, digest: digest, scope: scope) else { throw .badValue }
        self = token
    }

    /// Encodes the token. One with a scope starts with an empty name, which versions without scopes reject.
    public func write(to writer: inout ByteWriter) {
        if scope != .sites {
            writer.writeString("")
            // The longest host name needs a string of its own.
            let text = scope.description
            writer.writeString(String(text.prefix { $0 != ":" }))
            writer.writeString(String(text.drop { $0 != ":" }))
        }
        writer.writeString(name)
        writer.writeInteger(time)
        writer.writeBytes(digest)
    }
}

extension SharedRecords {
    /// The slots that were ever written, each with its token and its record's version.
    public var tokenSlots: [(slot: TokenSlot, token: UploadToken?, version: UInt64)] {
        (values(of: UploadToken.kind).map(\.name) + tombstoneNames(of: UploadToken.kind)).compactMap { name in
            guard let slot = TokenSlot(id: name.dropFirst(UploadToken.kind.count + 1)), let version = version(of: name)
            else { return nil }
            return (slot, self[slot.key], version.count)
        }
    }

    /// The tokens of all scopes, sorted by name.
    public var tokens: [UploadToken] {
        values(of: UploadToken.self)
            .sorted { ($0.value.name, $0.value.time, $0.key.id) < ($1.value.name, $1.value.time, $1.key.id) }
            .map(\.value)
    }
}

extension RecordReplica {
    /// Adds a token on every node. Returns false if there are too many.
    /// - Parameter home: The ID of this home, if it has one.
    public mutating func add(_ token: UploadToken, home: UInt64? = nil) -> Bool {
        guard records.tokens.count < UploadToken.slotCount else { return false }
        let slot = tokenAllocator.allocate(for: token, node: node, home: home, in: records)
        return write(token, to: slot.key)
    }

    /// Stores another home's token or revocation under this version.
    public mutating func store(_ token: UploadToken?, in slot: TokenSlot, version: UInt64) {
        var (earlier, writer) = (records, ByteWriter())
        token?.write(to: &writer)
        let record = SharedRecord(slot.key.name, .init(count: version, node: node), token == nil ? nil : writer.bytes)
        if let record, insert(record) { recordRevocations(since: earlier) }
    }

    /// Revokes all tokens with this name on every node; a partition may have produced two. Returns false if there is
    /// none.
    public mutating func revokeToken(named name: String) -> Bool {
        let earlier = records
        let slots = records.values(of: UploadToken.self).filter { $0.value.name == name }.keys
        for slot in slots.sorted(by: { $0.id < $1.id }) { write(nil, to: slot) }
        recordRevocations(since: earlier)
        return !slots.isEmpty
    }
}
