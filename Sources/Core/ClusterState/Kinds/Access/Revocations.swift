internal import Wire

/// One of the 16 records that list revoked tokens. A slot can go back to a token, through a backup, an outdated card or
/// another home. These lists only grow, until the oldest entries make room.
struct Revocations: RecordValue {
    /// No version purges or drops records of this kind.
    static let kind = UploadToken.kind
    static let isMultipart = false
    static let keys = (0..<16).map { RecordKey<Revocations>("revoked-\($0)") }

    /// No version decodes a token that starts like this.
    private static let header: [UInt8] = [0, 0, 0]
    private static let maxCount = (SharedRecord.maxValueLength - header.count) / 8
    private static let digestBits: UInt64 = 40

    /// Each is a sequence number above the first bits of a digest. Newest first.
    private var entries: [UInt64] = []

    init() {}

    init(from reader: inout ByteReader) throws(DecodeError) {
        guard try reader.readBytes(Self.header.count).elementsEqual(Self.header) else { throw .badValue }
        while reader.readableBytes >= 8 { entries.append(try reader.readInteger()) }
    }

    func write(to writer: inout ByteWriter) {
        writer.writeBytes(Self.header)
        for entry in entries { writer.writeInteger(entry) }
    }

    static func key(of token: UploadToken) -> RecordKey<Revocations> { keys[Int(token.digest[5]) % keys.count] }

    func contains(_ token: UploadToken) -> Bool {
        let prefix = Self.prefix(of: token)
        return entries.contains { $0 & (1 << Self.digestBits - 1) == prefix }
    }

    mutating func insert(_ token: UploadToken) {
        guard !contains(token) else { return }
        add([((entries.first ?? 0) >> Self.digestBits + 1) << Self.digestBits | Self.prefix(of: token)])
    }

    mutating func formUnion(_ other: Revocations) { add(other.entries) }

    private mutating func add(_ new: [UInt64]) {
        entries = Array(Set(entries + new).sorted(by: >).prefix(Self.maxCount))
    }

    private static func prefix(of token: UploadToken) -> UInt64 { Checksum64.of(token.digest) >> (64 - digestBits) }
}

extension SharedRecords {
    /// Whether this token has been revoked.
    public func isRevoked(_ token: UploadToken) -> Bool { self[Revocations.key(of: token)]?.contains(token) == true }
}

extension RecordReplica {
    /// Lists the tokens that have left their slots since an earlier state. Older versions only clear the slot.
    mutating func recordRevocations(since earlier: SharedRecords) {
        let present = Set(records.tokens.map(\.digest))
        for token in earlier.tokens where !present.contains(token.digest) {
            var list = records[Revocations.key(of: token)] ?? Revocations()
            list.insert(token)
            write(list, to: Revocations.key(of: token))
        }
        mergeRevocations(of: earlier)
    }

    /// Adds the revocations of another state, and clears the slots of all revoked tokens.
    mutating func mergeRevocations(of other: SharedRecords) {
        for key in Revocations.keys where other[key.name] != records[key.name] {
            guard var list = other[key] else { continue }
            list.formUnion(records[key] ?? Revocations())
            write(list, to: key)
        }
        let slots = records.values(of: UploadToken.self).filter { records.isRevoked($0.value) }.keys
        for slot in slots.sorted(by: { $0.id < $1.id }) { write(nil, to: slot) }
    }
}
