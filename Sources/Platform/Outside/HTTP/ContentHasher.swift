internal import Crypto
internal import Wire

/// Computes the SHA-256 of a file that arrives in parts.
public struct ContentHasher {
    private var sha256 = SHA256()

    /// Creates a hasher for empty content.
    public init() {}

    /// Adds the next bytes.
    public mutating func update(_ bytes: [UInt8]) { sha256.update(data: bytes) }

    /// The digest of the bytes so far, as 64 lowercase hexadecimal digits.
    public var digest: String { sha256.finalize().map(\.hexadecimal).joined() }
}
