internal import Crypto
public import Releases
internal import Wire

/// Hashes an object's content in both ways: as the store names it, and as most providers tag it.
public struct ObjectHasher {
    private var sha256 = SHA256()
    private var md5 = Insecure.MD5()

    /// Creates a hasher for empty content.
    public init() {}

    /// Adds the next bytes.
    public mutating func update(_ bytes: [UInt8]) {
        sha256.update(data: bytes)
        md5.update(data: bytes)
    }

    /// The content's ID in the store.
    public var id: ObjectID? { ObjectID(bytes: Array(sha256.finalize())) }

    /// The entity tag of this content, unless it was uploaded in parts or the provider encrypts it.
    public var etag: String { md5.finalize().map(\.hexadecimal).joined() }
}
