/// The parts of a request that rules can match on.
public struct RuleRequest: Hashable, Sendable {
    /// The path in the canonical form of ``RulePath``.
    public var path: String
    /// The query string without the `?`; nil if there is none.
    public var query: String?
    /// The lowercased host without the port; nil if the request has none.
    public var host: String?
    /// Whether the request came over HTTPS.
    public var isSecure: Bool
    /// The value of `Accept-Language`.
    public var acceptLanguage: String?

    /// Creates a request from its parts.
    public init(
        path: String, query: String? = nil, host: String? = nil, isSecure: Bool = false, acceptLanguage: String? = nil
    ) {
        (self.path, self.query, self.host) = (path, query, host)
        (self.isSecure, self.acceptLanguage) = (isSecure, acceptLanguage)
    }

    /// Returns the lowercased host of `host:port`.
    public static func host(of authority: some StringProtocol) -> String { AbsoluteURL.host(of: authority) }

    /// Removes the trailing dot of a fully qualified name: `example.org.` is the same host as `example.org`.
    public static func withoutTrailingDot(_ host: String) -> String {
        host.utf8.last == UInt8(ascii: ".") ? String(host.dropLast()) : host
    }

    /// The client's most preferred language, lowercased: `de-at` for `de-AT, en;q=0.8`.
    var preferredLanguage: String? {
        guard let acceptLanguage else { return nil }
        var best: (name: String, weight: Double)?
        for element in acceptLanguage.split(separator: ",") {
            let parts = element.split(separator: ";").map { $0.filter { $0 != " " && $0 != "\t" } }
            guard let name = parts.first, name != "*" else { continue }
            let weight = parts.dropFirst().first { $0.hasPrefix("q=") }.flatMap { Double($0.dropFirst(2)) } ?? 1
            if weight > best?.weight ?? 0 { best = (name.lowercased(), weight) }
        }
        return best?.name
    }
}
