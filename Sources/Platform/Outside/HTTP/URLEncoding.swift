internal import FoundationEssentials

/// Percent-encoding for URLs (RFC 3986 §2).
public enum URLEncoding {
    /// Encodes every byte but the unreserved characters, and optionally the slashes of a path.
    public static func encode(_ text: String, keepingSlashes: Bool = false) -> String {
        text.utf8.map { byte in
            switch Unicode.Scalar(byte) {
            case "a"..."z", "A"..."Z", "0"..."9", "-", ".", "_", "~": String(Unicode.Scalar(byte))
            case "/" where keepingSlashes: "/"
            default: (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)
            }
        }.joined()
    }

    /// A query string with its leading `?`; empty without parameters.
    public static func query(_ parameters: [(String, String)]) -> String {
        parameters.isEmpty ? "" : "?" + parameters.map { encode($0) + "=" + encode($1) }.joined(separator: "&")
    }

    /// The max size of a URL that a server names, in bytes. The signed URLs of GitHub's releases have about 1,000.
    static let maxURLSize = 8 << 10

    /// Resolves a reference from the server at `base` (RFC 3986 §5). Returns nil unless the result is an `https` URL, or
    /// an `http` URL where `base` is one too.
    package static func resolve(_ reference: String, against base: String) -> String? {
        guard (1...maxURLSize).contains(reference.utf8.count),
            reference.utf8.allSatisfy({ (0x21...0x7E).contains($0) }), let base = URL(string: base),
            let url = URL(string: reference, relativeTo: base)?.absoluteString
        else { return nil }
        let schemes = base.scheme?.lowercased() == "http" ? ["https://", "http://"] : ["https://"]
        return schemes.contains(where: url.lowercased().hasPrefix) ? url : nil
    }

    /// A base URL without final slashes, so that a path can be appended.
    package static func base(_ url: String) -> String { url.hasSuffix("/") ? base(String(url.dropLast())) : url }

    /// The host with its port, and the path, of a URL without a query.
    static func authorityAndPath(of url: String) -> (authority: String, path: String) {
        let rest = url.drop { $0 != "/" }.dropFirst(2)
        return (String(rest.prefix { $0 != "/" }), String(rest.drop { $0 != "/" }))
    }
}
