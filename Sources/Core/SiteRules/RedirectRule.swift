internal import Wire

/// One line of `_redirects`.
struct RedirectRule: Hashable, Sendable {
    /// A query parameter that the request must have.
    struct Parameter: Hashable, Sendable {
        enum Value: Hashable, Sendable {
            case literal(String)
            /// Matches any value and captures it under this name for the target.
            case placeholder(String)
        }

        let name: String
        let value: Value
    }

    /// The destination of a rule.
    struct Target: Hashable, Sendable {
        /// The scheme, host and port of an absolute target; nil for the same site.
        var origin: Template?
        var path: Template
        var query: Template?
        /// The fragment, including its `#`.
        var fragment: Template?
    }

    let line: Int
    /// The scheme and host that the request must have; nil for any.
    var sourceOrigin: AbsoluteURL?
    var source: PathPattern
    var parameters: [Parameter] = []
    var target: Target
    /// The external server that a proxy rule forwards to, using the target's path and query; nil for other rules.
    var proxyOrigin: WebOrigin?
    var status: UInt16 = 301
    /// Whether the rule takes precedence over a file at the same path (`!`).
    var isForced = false
    /// The languages that the rule is restricted to; empty for all.
    var languages: [String] = []

    static let redirectStatuses: Set<UInt16> = [301, 302, 303, 307, 308]
    /// The statuses with which the target is served in place of the requested path, without a redirect.
    static let rewriteStatuses: Set<UInt16> = [200, 404, 410, 451]

    /// Returns the captured values if the rule matches the request. `path` is the request's path as bytes.
    func match(_ request: RuleRequest, path: [UInt8]) -> PathPattern.Captures? {
        if let sourceOrigin {
            guard let host = request.host, sourceOrigin.isSecure == request.isSecure,
                sourceOrigin.host == host || sourceOrigin.host == RuleRequest.withoutTrailingDot(host)
            else { return nil }
        }
        if !languages.isEmpty {
            guard let preferred = request.preferredLanguage,
                languages.contains(where: { preferred == $0 || preferred.hasPrefix($0 + "-") })
            else { return nil }
        }
        guard var captures = matchPath(path) else { return nil }
        guard !parameters.isEmpty else { return captures }
        let query = QueryParameters(request.query)
        for parameter in parameters {
            guard let value = query[parameter.name] else { return nil }
            switch parameter.value {
            case .literal(let text): if RulePath.segment(fromQueryValue: value) != text { return nil }
            case .placeholder(let name): captures[name] = RulePath.segment(fromQueryValue: value)
            }
        }
        return captures
    }

    /// Matches the path, ignoring a trailing slash. `/a/*` also matches `/a`.
    private func matchPath(_ path: [UInt8]) -> PathPattern.Captures? {
        guard source.endsInWildcard else { return source.match(RulePath.withoutTrailingSlash(path)) }
        return source.match(path) ?? (path.last == RulePath.slash ? nil : source.match(path + [RulePath.slash]))
    }

    /// Returns the request's query without the parameters that the rule matched.
    func remainingQuery(of request: RuleRequest) -> String? {
        guard let query = request.query, !query.isEmpty else { return nil }
        guard !parameters.isEmpty else { return query }
        let used = Set(parameters.map(\.name))
        let rest = query.split(separator: "&").filter { !used.contains(QueryParameters.name(of: $0)) }
        return rest.isEmpty ? nil : rest.joined(separator: "&")
    }
}

/// The parameters of a query, not decoded.
private struct QueryParameters {
    private let parameters: [Substring]

    init(_ text: String?) { parameters = text?.split(separator: "&") ?? [] }

    subscript(name: String) -> Substring? {
        parameters.first { Self.name(of: $0) == name }.map { parameter in
            parameter.firstIndex(of: "=").map { parameter[parameter.index(after: $0)...] } ?? ""
        }
    }

    static func name(of parameter: Substring) -> String {
        RulePath.segment(fromQueryValue: parameter.prefix { $0 != "=" })
    }
}
