public import ClusterState
internal import Crypto
internal import Wire

/// A newly generated token. Its creator sees it once; the cluster stores only its digest.
public struct TokenSecret: Sendable {
    /// The token as sent in a request header: `bramble_` and 40 hexadecimal digits (160 random bits).
    public let text: String

    private static let tokenPrefix = "bramble_"
    private static let randomByteCount = 20

    /// Generates a random token.
    public init() {
        var random = SystemRandomNumberGenerator()
        text =
            Self.tokenPrefix
            + (0..<Self.randomByteCount).map { _ in UInt8.random(in: .min ... .max, using: &random).hexadecimal }
            .joined()
    }

    /// The token's SHA-256 digest in hexadecimal, which is sent to the cluster.
    public var digest: String { Self.digest(of: text).map(\.hexadecimal).joined() }

    /// Returns the SHA-256 digest of a token.
    public static func digest(of text: String) -> [UInt8] { Array(SHA256.hash(data: Array(text.utf8))) }

    /// Finds a token by its digest. Compares with all tokens, to avoid a timing side channel.
    public static func find(_ digest: [UInt8], in tokens: [UploadToken]) -> UploadToken? {
        tokens.reduce(nil) { found, token in constantTimeEquals(token.digest, digest) ? token : found }
    }

    /// Compares two digests in constant time.
    public static func constantTimeEquals(_ lhs: [UInt8], _ rhs: [UInt8]) -> Bool {
        guard lhs.count == rhs.count else { return false }
        return zip(lhs, rhs).reduce(0) { $0 | ($1.0 ^ $1.1) } == 0
    }
}
