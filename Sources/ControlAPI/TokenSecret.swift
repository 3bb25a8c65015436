internal import Crypto
internal import Wire

/// A new token: the one who makes it sees it once, and the cluster keeps only its hash.
public struct TokenSecret: Sendable {
    /// What goes into the header of a request: `bramble_` and 40 hexadecimal digits, 160 random bits.
    public let text: String

    private static let tokenPrefix = "bramble_"
    private static let randomByteCount = 20

    /// Makes one.
    public init() {
        var random = SystemRandomNumberGenerator()
        text =
            Self.tokenPrefix
            + (0..<Self.randomByteCount).map { _ in UInt8.random(in: .min ... .max, using: &random).hexadecimal }
            .joined()
    }

    /// The SHA-256 of the text, in hexadecimal digits: what the cluster is told.
    public var digest: String { Self.digest(of: text).map(\.hexadecimal).joined() }

    /// The SHA-256 of such a text.
    public static func digest(of text: String) -> [UInt8] { Array(SHA256.hash(data: Array(text.utf8))) }

    /// Whether two digests are the same. How long that takes says nothing of where they differ.
    public static func constantTimeEquals(_ lhs: [UInt8], _ rhs: [UInt8]) -> Bool {
        guard lhs.count == rhs.count else { return false }
        return zip(lhs, rhs).reduce(0) { $0 | ($1.0 ^ $1.1) } == 0
    }
}
