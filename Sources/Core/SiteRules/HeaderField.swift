/// Classifies the header field names that a site uses in `_headers`.
public enum HeaderField {
    /// Fields that the server controls, such as framing and validators. A site that set them would break responses.
    private static let reserved: Set<String> = [
        "accept-ranges", "age", "alt-svc", "connection", "content-length", "content-range", "date",
        "etag", "keep-alive", "last-modified", "location", "server", "te", "trailer", "transfer-encoding", "upgrade",
        "www-authenticate", "x-release", "x-served-by",
    ]

    /// Fields with a single value, for which a later block overrides an earlier one. Values of other fields are joined.
    private static let singleValued: Set<String> = [
        "access-control-allow-credentials", "access-control-allow-origin", "access-control-max-age", "cache-control",
        "cdn-cache-control", "content-disposition", "content-encoding", "content-type", "cross-origin-embedder-policy",
        "cross-origin-opener-policy", "cross-origin-resource-policy", "expires", "origin-agent-cluster", "pragma",
        "referrer-policy", "refresh", "strict-transport-security", "x-content-type-options", "x-frame-options",
        "x-permitted-cross-domain-policies", "x-xss-protection",
    ]

    static func isReserved(_ name: String) -> Bool { reserved.contains(name.lowercased()) }
    /// Whether a field controls caching: `Cache-Control`, its CDN variants, `Expires` or `Pragma`.
    public static func controlsCaching(_ name: String) -> Bool {
        let name = name.lowercased()
        return name.hasSuffix("cache-control") || name == "surrogate-control" || name == "expires" || name == "pragma"
    }

    /// Whether a field describes a file's content and so doesn't belong on a response without that file. `name` must be
    /// lowercase.
    static func describesContent(_ name: String) -> Bool {
        ["content-type", "content-encoding", "content-disposition", "content-language", "refresh"].contains(name)
    }

    /// Whether a field only sets a browser policy and so is safe to send to any client. `name` must be lowercase.
    static func isPolicy(_ name: String) -> Bool {
        [
            "access-control-", "cross-origin-", "content-security-policy", "permissions-policy", "referrer-policy",
            "strict-transport-security", "vary", "x-content-type-options", "x-frame-options", "x-robots-tag",
        ].contains(where: name.hasPrefix)
    }

    static func isSingleValued(_ name: String) -> Bool { singleValued.contains(name.lowercased()) }

    /// Whether `text` is a valid field name, that is, a token (RFC 9110 §5.1).
    public static func isValidName(_ text: some StringProtocol) -> Bool {
        !text.isEmpty
            && text.utf8.allSatisfy { byte in
                switch byte {
                case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
                    UInt8(ascii: "0")...UInt8(ascii: "9"):
                    true
                default: "!#$%&'*+-.^_`|~".utf8.contains(byte)
                }
            }
    }
}
