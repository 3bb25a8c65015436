/// A request, as far as rules ask about it.
public struct RuleRequest: Hashable, Sendable {
    /// The path in the spelling of ``RulePath``.
    public var path: String
    /// What came after the question mark; nil if there was none.
    public var query: String?
    /// The host of the address in lower case, without its port; nil if the request names none.
    public var host: String?
    /// Whether it came over HTTPS.
    public var isSecure: Bool
    /// The value of `Accept-Language`.
    public var acceptLanguage: String?

    /// A request of which this is known.
    public init(
        path: String, query: String? = nil, host: String? = nil, isSecure: Bool = false, acceptLanguage: String? = nil
    ) {
        (self.path, self.query, self.host) = (path, query, host)
        (self.isSecure, self.acceptLanguage) = (isSecure, acceptLanguage)
    }

    /// The host of `host:port` in lower case.
    public static func host(of authority: some StringProtocol) -> String { AbsoluteURL.host(of: authority) }

    /// The language that the visitor likes best, in lower case: `de` of `de-AT, en;q=0.8`.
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
