internal import HTTPCore
package import Releases
internal import SiteRules

/// The server's rules about request headers, for the dashboard, whose parser gives it strings.
package enum RequestHeaderRules {
    /// Whether only proxies, tunnels and CDNs add a header with this name.
    package static func isProxyHeader(_ name: String) -> Bool {
        let bytes = Array(name.utf8)
        return !bytes.isEmpty && RequestHeaderParser.isProxyHeader(bytes.indices, of: bytes.span)
    }

    /// The lowercase host of a `Host` header, without its port.
    package static func host(of authority: String) -> String { RuleRequest.host(of: authority) }

    /// The first of `codings` that the client accepts.
    package static func preferredCoding(of codings: [CompressedVariants.Coding], acceptEncoding: String)
        -> CompressedVariants.Coding?
    {
        let bytes = Array(acceptEncoding.utf8)
        let accepted = AcceptEncoding(bytes.indices, in: bytes.span)
        return codings.first { accepted.weight(of: $0) > 0 }
    }
}
