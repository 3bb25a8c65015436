internal import ClusterState
internal import HomeRecords
internal import Wire

/// The HTTP-01 challenges of another home's order, which all nodes of this home answer.
struct RelayedChallenges: RecordValue {
    /// The first word of the records' names.
    static let kind = "acme"
    /// The max number of tokens, which is that of names in a certificate.
    static let maxTokenCount = 100
    private static let maxTokenLength = 200

    /// The thumbprint of the other home's account key.
    let thumbprint: String
    /// The tokens.
    let tokens: [String]

    /// Creates the challenges of an order, or none.
    init(_ order: Issuance.Order?) {
        (thumbprint, tokens) = (order?.thumbprint ?? "", Array((order?.tokens ?? []).prefix(Self.maxTokenCount)))
    }

    /// The key for the challenges of a home. Each order replaces those of the one before.
    static func key(for home: HomeID) -> RecordKey<Self> { RecordKey("relayed-\(home)") }

    /// Returns the response to a challenge; nil for an unknown token.
    func keyAuthorization(forToken token: String) -> String? {
        tokens.contains(token) ? "\(token).\(thumbprint)" : nil
    }

    /// Decodes the challenges. Only Base64url is accepted, because the text is served to anyone who asks.
    init(from reader: inout ByteReader) throws(DecodeError) {
        let thumbprint = try reader.readString()
        var tokens: [String] = []
        for _ in 0..<(try reader.readInteger(UInt8.self)) { tokens.append(try reader.readString()) }
        guard tokens.count <= Self.maxTokenCount, (tokens + [thumbprint]).allSatisfy(Self.isBase64URL),
            !tokens.contains("")
        else { throw .badValue }
        (self.thumbprint, self.tokens) = (thumbprint, tokens)
    }

    /// Encodes the challenges.
    func write(to writer: inout ByteWriter) {
        writer.writeString(thumbprint)
        writer.writeInteger(UInt8(tokens.count))
        for token in tokens { writer.writeString(token) }
    }

    private static func isBase64URL(_ text: String) -> Bool {
        text.utf8.count <= maxTokenLength
            && text.utf8.allSatisfy {
                (48...57).contains($0) || (65...90).contains($0) || (97...122).contains($0) || $0 == 45 || $0 == 95
            }
    }
}
