internal import Wire

/// Says that the owner has given up lost records, which may have listed revoked tokens.
struct RevocationLoss: RecordValue {
    /// No version purges records of this kind, or decodes an empty value as a token.
    static let kind = UploadToken.kind
    static let isMultipart = false
    static let key = RecordKey<RevocationLoss>("revocations-lost")

    init() {}

    init(from reader: inout ByteReader) {}

    func write(to writer: inout ByteWriter) {}
}

extension SharedRecords {
    /// Whether tokens may have been revoked that these records don't list.
    public var hasLostRevocations: Bool { self[RevocationLoss.key] != nil }
}

extension RecordReplica {
    /// Records on every node that revocations may have been lost.
    public mutating func markRevocationsLost() { write(RevocationLoss(), to: RevocationLoss.key) }
}
