/// The location of a bucket, and the key for it.
public struct S3Bucket: Hashable, Sendable {
    /// The bucket's name.
    public var name: String
    /// What all keys start with. The client adds it to the keys that it gets, and removes it from those it returns.
    public var prefix: String
    /// The provider's URL; empty for AWS.
    public var endpoint: String
    /// The region; empty to learn it from the provider.
    public var region: String
    /// The access key ID; empty for unsigned requests.
    public var keyID: String
    /// The secret access key.
    public var secret: String
    /// Whether the name goes into the host instead of the path; nil to choose by provider and name.
    public var usesVirtualHost: Bool?

    /// Creates a bucket's description.
    public init(
        name: String, prefix: String = "", endpoint: String = "", region: String = "", keyID: String = "",
        secret: String = "", usesVirtualHost: Bool? = nil
    ) {
        (self.name, self.prefix, self.endpoint, self.region) = (name, prefix, endpoint, region)
        (self.keyID, self.secret, self.usesVirtualHost) = (keyID, secret, usesVirtualHost)
    }

    /// The URL of the object with this key, or of the bucket if `key` is nil.
    func url(of key: String?, in region: String) -> String {
        let domain = region.hasPrefix("cn-") ? "amazonaws.com.cn" : "amazonaws.com"
        let base = endpoint.isEmpty ? "https://s3.\(region).\(domain)" : URLEncoding.base(endpoint)
        let path = key.map { "/" + URLEncoding.encode(prefix + $0, keepingSlashes: true) }
        let (authority, basePath) = URLEncoding.authorityAndPath(of: base)
        // The wildcard certificate of AWS doesn't cover a name with dots.
        let isLabel = name.allSatisfy { $0.isLowercase || $0.isNumber || $0 == "-" }
        guard usesVirtualHost ?? (isLabel && authority.hasSuffix(domain)) else { return "\(base)/\(name)\(path ?? "")" }
        return "\(base.prefix { $0 != "/" })//\(name).\(authority)\(basePath)\(path ?? "/")"
    }
}

/// An object, as a listing or a response describes it. Its texts come from the server.
public struct S3Object: Hashable, Sendable {
    /// The key without the bucket's prefix. Keys can differ in their bytes and still be equal as strings.
    public var key: String
    /// The size in bytes.
    public var size: Int
    /// The entity tag without quotes. It changes with the content, but it isn't always an MD5.
    public var etag: String
    /// The time of the last write, in seconds since 1970; nil if the server doesn't say.
    public var modified: Int?

    /// Creates an object's description.
    public init(key: String, size: Int, etag: String, modified: Int? = nil) {
        (self.key, self.size, self.etag, self.modified) = (key, size, etag, modified)
    }
}

/// Why a request to a bucket has failed, after all retries.
public struct S3Error: Error, Hashable, Sendable, CustomStringConvertible {
    /// The cause, as far as a caller can act on it.
    public enum Kind: Hashable, Sendable {
        /// There is no answer, or the provider stays busy or broken.
        case unavailable
        /// The key is wrong, or lacks a permission.
        case denied
        /// There is no such bucket.
        case noSuchBucket
        /// There is no such object.
        case noSuchKey
        /// The object has changed while it was read.
        case changed
        /// The provider doesn't take this request.
        case rejected
        /// The bucket has too many objects.
        case tooLarge
        /// The answer is malformed.
        case invalidResponse
    }

    /// The cause.
    public let kind: Kind
    /// A clause such as "the bucket doesn't exist". It has no secret, and is safe for a terminal.
    public let description: String

    /// Whether the provider names a retention period or a legal hold as the reason.
    public var isLocked: Bool {
        ["object lock", "objectlock", "worm protected", "retention", "legal hold"].contains {
            description.lowercased().contains($0)
        }
    }

    /// Creates an error.
    public init(_ kind: Kind, _ description: String) { (self.kind, self.description) = (kind, description) }
}
