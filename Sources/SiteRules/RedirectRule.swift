internal import Wire

/// One line of `_redirects`.
struct RedirectRule: Hashable, Sendable {
    /// A part of the request's query that must be there.
    struct Parameter: Hashable, Sendable {
        enum Value: Hashable, Sendable {
            case literal(String)
            /// Any value; it goes into the target by this name.
            case placeholder(String)
        }

        let name: String
        let value: Value
    }

    /// Where a rule leads.
    struct Target: Hashable, Sendable {
        /// Scheme, host and port of another site; nil for this one.
        var origin: Template?
        var path: Template
        var query: Template?
        /// With its `#`.
        var fragment = ""
    }

    let line: Int
    /// The only address that it is for; nil for all.
    var sourceOrigin: AbsoluteURL?
    var source: PathPattern
    var parameters: [Parameter] = []
    var target: Target
    /// The web server whose answer is shown, if it is not this site's; the target's path and query are what it is asked for.
    var proxyOrigin: WebOrigin?
    var status: UInt16 = 301
    /// Whether it goes before a file at the same path.
    var isForced = false
    /// The only languages that it is for; empty for all.
    var languages: [String] = []

    static let redirectStatuses: Set<UInt16> = [301, 302, 303, 307, 308]
    static let rewriteStatuses: Set<UInt16> = [200, 404, 410, 451]

    /// What the rule's names stand for, if it is for this request. `path` is the request's as bytes.
    func match(_ request: RuleRequest, path: [UInt8]) -> PathPattern.Captures? {
        if let sourceOrigin, sourceOrigin.host != request.host || sourceOrigin.isSecure != request.isSecure {
            return nil
        }
        if !languages.isEmpty {
            guard let wanted = request.preferredLanguage,
                languages.contains(where: { wanted == $0 || wanted.hasPrefix($0 + "-") })
            else { return nil }
        }
        guard var captures = matchPath(path) else { return nil }
        guard !parameters.isEmpty else { return captures }
        let query = Query(request.query)
        for parameter in parameters {
            guard let value = query[parameter.name] else { return nil }
            switch parameter.value {
            case .literal(let text): if RulePath.segment(fromQueryValue: value) != text { return nil }
            case .placeholder(let name): captures[name] = RulePath.segment(fromQueryValue: value)
            }
        }
        return captures
    }

    /// A slash at the end makes no difference, and `/a/*` is for `/a`, too.
    private func matchPath(_ path: [UInt8]) -> PathPattern.Captures? {
        guard source.endsInWildcard else { return source.match(RulePath.withoutTrailingSlash(path)) }
        return source.match(path) ?? (path.last == RulePath.slash ? nil : source.match(path + [RulePath.slash]))
    }

    /// The parts of the request's query that go along.
    func remainingQuery(of request: RuleRequest) -> String? {
        guard let query = request.query, !query.isEmpty else { return nil }
        guard !parameters.isEmpty else { return query }
        let used = Set(parameters.map(\.name))
        let rest = query.split(separator: "&").filter { !used.contains(Query.name(of: $0)) }
        return rest.isEmpty ? nil : rest.joined(separator: "&")
    }
}

/// The parameters of a query, not decoded.
private struct Query {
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
