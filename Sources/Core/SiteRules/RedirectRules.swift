public import Wire

/// The parsed rules of a site's `_redirects`.
///
/// The first matching rule wins. An existing file takes precedence over all rules that are not forced with `!`.
public struct RedirectRules: Sendable {
    /// The action that a matching rule prescribes.
    public enum Decision: Hashable, Sendable {
        /// Redirect with this status to a URL that is ready for `Location`.
        case redirect(to: String, status: UInt16)
        /// Proxy the request to another server. `path` includes the query.
        case proxy(WebOrigin, path: String)
        /// Serve another path of the same site with this status. The path is in the canonical form of ``RulePath``.
        case rewrite(path: String, status: UInt16)
    }

    /// The lines that are invalid and ignored.
    public let problems: [RuleProblem]
    private let rules: [RedirectRule]
    /// The indices into `rules` of the rules with a literal source, keyed by that path.
    private var rulesByPath: [String: [Int]] = [:]
    /// The indices of the pattern rules whose first path segment is literal, keyed by that segment.
    private var rulesByFirstSegment: [String: [Int]] = [:]
    /// The indices of all other rules, which are tried for every request.
    private var unindexedRules: [Int] = []
    /// Whether any rule takes precedence over files.
    public let hasForcedRules: Bool
    /// Whether any rule proxies to another server.
    public let hasProxyRules: Bool
    /// Whether any rule depends on the request's host, query or language.
    public let dependsOnMoreThanPath: Bool

    /// Creates an empty rule set.
    public init() { self.init([]) }

    /// Parses the content of `_redirects`.
    public init(_ content: [UInt8]) {
        let parser = RedirectParser(content)
        (rules, problems) = (parser.rules, parser.problems)
        hasProxyRules = rules.contains { $0.proxyOrigin != nil }
        hasForcedRules = rules.contains(where: \.isForced)
        dependsOnMoreThanPath = rules.contains { rule in
            // A redirect to the request's own URL is skipped. If a forced rule's target has an origin or a query, that
            // check depends on the request's host or query.
            let mayLoop = rule.isForced && (rule.target.origin != nil || rule.target.query != nil)
            return mayLoop || rule.sourceOrigin != nil || !rule.parameters.isEmpty || !rule.languages.isEmpty
        }
        for (index, rule) in rules.enumerated() {
            if let path = rule.source.literalText {
                rulesByPath[path, default: []].append(index)
            } else if let first = Self.firstSegment(of: rule.source) {
                rulesByFirstSegment[first, default: []].append(index)
            } else {
                unindexedRules.append(index)
            }
        }
    }

    /// Whether any rule has status 200, and so rewrites or proxies a request instead of redirecting it.
    public var hasRewrites: Bool { rules.contains { $0.status == 200 } }

    /// Reports the redirects that never apply because a page exists at their source. `isShadowed` decides that from the
    /// decoded source path and the rule's target.
    public func shadowedRedirects(by isShadowed: (_ path: String, _ target: String) -> Bool) -> [RuleProblem] {
        rules.compactMap { rule in
            guard !rule.isForced, RedirectRule.redirectStatuses.contains(rule.status), rule.sourceOrigin == nil,
                let path = rule.source.literalText, let decoded = RulePath.decoded(path),
                isShadowed(decoded, rule.target.path.render([:]))
            else { return nil }
            return RuleProblem(
                file: "_redirects", line: rule.line,
                reason:
                    "There is a page at \(path), so this has no effect. Write \(rule.status)! to redirect all the same."
            )
        }
    }

    /// Reports the rules with a broken target on this site: a Netlify service, an unbound placeholder, or a rewrite to
    /// a missing page. `exists` returns whether the site has a page at a percent-decoded path.
    public func brokenTargets(_ exists: (String) -> Bool) -> [RuleProblem] {
        rules.compactMap { rule in
            guard rule.target.origin == nil else { return nil }
            let target = rule.target.path
            let reason: String? =
                if target.render([:]).hasPrefix("/.netlify/") {
                    "Netlify's own services aren't available here, so visitors find nothing at this address."
                } else if let name = target.unboundPlaceholder {
                    "The path has nothing called \(name), so visitors are led to an address with \(name) in it."
                } else if rule.status == 200, target.isLiteral,
                    let path = RulePath.decoded(RulePath.canonical(target.render([:]).utf8)),
                    !exists(path)
                {
                    "There is no page at \(path), so visitors find nothing at this address."
                } else {
                    nil
                }
            return reason.map { RuleProblem(file: "_redirects", line: rule.line, reason: $0) }
        }
    }

    /// Reports the redirects that lead into a loop, which is assumed after 20 hops. `exists` returns whether the site
    /// has a page at a percent-decoded path.
    public func redirectLoops(_ exists: (String) -> Bool) -> [RuleProblem] {
        rules.compactMap { rule in
            guard RedirectRule.redirectStatuses.contains(rule.status), rule.sourceOrigin == nil,
                rule.parameters.isEmpty,
                rule.languages.isEmpty, isRedirectLoop(from: rule.source.examplePath, exists)
            else { return nil }
            return RuleProblem(
                file: "_redirects", line: rule.line,
                reason:
                    "Visitors are redirected in a loop from \(rule.source.examplePath), until their browser gives up."
            )
        }
    }

    /// Follows up to 20 redirects, as browsers do.
    private func isRedirectLoop(from start: String, _ exists: (String) -> Bool) -> Bool {
        var path = start
        for _ in 0..<20 {
            let request = RuleRequest(path: path)
            let pageExists = RulePath.decoded(path).map(exists) ?? false
            let next = decision(for: request, onlyForced: true) ?? (pageExists ? nil : decision(for: request))
            guard case .redirect(let location, _)? = next, location.hasPrefix("/") else { return false }
            path = RulePath.canonical(location.utf8.prefix { $0 != UInt8(ascii: "?") && $0 != UInt8(ascii: "#") })
        }
        return true
    }

    /// Whether there are no rules.
    public var isEmpty: Bool { rules.isEmpty }
    /// The number of rules.
    public var count: Int { rules.count }

    /// Returns the decision of the first matching rule. With `onlyForced`, unforced rules are ignored. A redirect is
    /// skipped in favor of the next rule if `isLoop` returns true for its target path.
    public func decision(
        for request: RuleRequest, onlyForced: Bool = false, isLoop: (String) -> Bool = { _ in false }
    ) -> Decision? {
        guard !rules.isEmpty, !onlyForced || hasForcedRules else { return nil }
        let path = Array(request.path.utf8)
        for index in candidates(for: path) where rules[index].isForced || !onlyForced {
            guard let captures = rules[index].match(request, path: path),
                let decision = Self.decision(of: rules[index], for: request, captures, isLoop)
            else { continue }
            return decision
        }
        return nil
    }

    /// Returns the indices of the rules that may match, in file order.
    private func candidates(for path: [UInt8]) -> [Int] {
        let exact = rulesByPath[String(decoding: RulePath.withoutTrailingSlash(path), as: UTF8.self)] ?? []
        let first = path.dropFirst().prefix { $0 != RulePath.slash }
        let patterns = rulesByFirstSegment[String(decoding: first, as: UTF8.self)] ?? []
        if exact.isEmpty, patterns.isEmpty { return unindexedRules }
        return (exact + patterns + unindexedRules).sorted()
    }

    /// Returns the first path segment if the pattern starts with a literal `/segment/`: `blog` for `/blog/:slug`.
    private static func firstSegment(of source: PathPattern) -> String? {
        guard case .literal(let text) = source.parts.first else { return nil }
        let rest = text.dropFirst()
        guard let end = rest.firstIndex(of: RulePath.slash) else { return nil }
        return String(decoding: rest[..<end], as: UTF8.self)
    }

    /// Renders a matching rule's target. Returns nil, so that the next rule is tried, if the target's origin is invalid
    /// or the redirect would loop.
    private static func decision(
        of rule: RedirectRule, for request: RuleRequest, _ captures: PathPattern.Captures, _ isLoop: (String) -> Bool
    ) -> Decision? {
        let target = rule.target
        var path = target.path.render(captures)
        if target.origin == nil || path.isEmpty || path.hasPrefix("/") {
            // A leading `//` would redirect to another host.
            while path.hasPrefix("//") { path.removeFirst() }
            if path.isEmpty { path = "/" }
        }
        let query =
            target.query.map { $0.render(captures, encoding: RulePath.asQueryValue) }
            ?? rule.remainingQuery(of: request)
        if let origin = rule.proxyOrigin {
            return .proxy(origin, path: (path.isEmpty ? "/" : path) + (query.map { "?" + $0 } ?? ""))
        }
        guard RedirectRule.redirectStatuses.contains(rule.status) else {
            return .rewrite(path: RulePath.canonical(path.utf8), status: rule.status)
        }
        let fragment: String = target.fragment?.render(captures) ?? ""
        var location = path + (query.map { "?" + $0 } ?? "") + fragment
        var isSameOrigin = true
        if let originTemplate = target.origin {
            let origin = originTemplate.render(captures)
            guard let url = AbsoluteURL(origin), url.remainder.isEmpty else { return nil }
            location = origin + location
            isSameOrigin = url.host == request.host && url.isSecure == request.isSecure
        }
        let canonical = RulePath.canonical(path.utf8)
        if isSameOrigin, (canonical == request.path && query ?? "" == request.query ?? "") || isLoop(canonical) {
            return nil
        }
        return .redirect(to: location, status: rule.status)
    }
}
