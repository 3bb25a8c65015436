/// What a site may say about fields of its responses.
public enum HeaderField {
    /// Fields that describe how a response travels, or that the server answers for: a site that set them would break it.
    private static let reserved: Set<String> = [
        "accept-ranges", "age", "alt-svc", "connection", "content-length", "content-range", "date",
        "etag", "keep-alive", "last-modified", "location", "server", "te", "trailer", "transfer-encoding", "upgrade",
        "www-authenticate", "x-release", "x-served-by",
    ]

    /// Fields that have one value: of two blocks, the later one counts. Other values are joined.
    private static let singleValued: Set<String> = [
        "access-control-allow-credentials", "access-control-allow-origin", "access-control-max-age", "cache-control",
        "cdn-cache-control", "content-disposition", "content-encoding", "content-type", "cross-origin-embedder-policy",
        "cross-origin-opener-policy", "cross-origin-resource-policy", "expires", "origin-agent-cluster", "pragma",
        "referrer-policy", "refresh", "strict-transport-security", "x-content-type-options", "x-frame-options",
        "x-permitted-cross-domain-policies", "x-xss-protection",
    ]

    static func isReserved(_ name: String) -> Bool { reserved.contains(name.lowercased()) }
    /// `Cache-Control` and its kin for content networks.
    public static func controlsCaching(_ name: String) -> Bool {
        let name = name.lowercased()
        return name.hasSuffix("cache-control") || name == "surrogate-control" || name == "expires" || name == "pragma"
    }

    /// Whether a field describes a file's content, and so doesn't belong on an answer without that file. `name` is in lower case.
    static func describesContent(_ name: String) -> Bool {
        ["content-type", "content-encoding", "content-disposition", "content-language", "refresh"].contains(name)
    }

    /// Whether a field only tells browsers what they may do, so that anybody may see it. `name` is in lower case.
    static func isPolicy(_ name: String) -> Bool {
        [
            "access-control-", "cross-origin-", "content-security-policy", "permissions-policy", "referrer-policy",
            "strict-transport-security", "vary", "x-content-type-options", "x-frame-options", "x-robots-tag",
        ].contains(where: name.hasPrefix)
    }

    static func isSingleValued(_ name: String) -> Bool { singleValued.contains(name.lowercased()) }

    /// A token (RFC 9110 §5.1).
    static func isValidName(_ text: some StringProtocol) -> Bool {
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
