public import Wire

/// The rules of a site's `_redirects`.
///
/// The first rule that fits decides, and a file at the path goes before all rules that are not forced with `!`.
public struct RedirectRules: Sendable {
    /// What a rule says.
    public enum Decision: Hashable, Sendable {
        /// Another address, ready for `Location`, with this status.
        case redirect(to: String, status: UInt16)
        /// What another web server answers when it is asked for this path, with its query.
        case proxy(WebOrigin, path: String)
        /// What is at this path of the same site, with this status. The path is in the spelling of ``RulePath``.
        case rewrite(path: String, status: UInt16)
    }

    /// The lines that are not followed.
    public let problems: [RuleProblem]
    private let rules: [RedirectRule]
    /// The rules without gaps by their path, the others by its first part, and those that have a gap even there.
    private var rulesByPath: [String: [Int]] = [:]
    private var rulesByFirstSegment: [String: [Int]] = [:]
    private var unindexedRules: [Int] = []
    /// Whether any rule goes before files.
    public let hasForcedRules: Bool
    /// Whether any rule shows what another web server answers.
    public let hasProxyRules: Bool
    /// Whether any rule asks for more than the path: the host, a parameter or a language.
    public let dependsOnMoreThanPath: Bool

    /// No rules.
    public init() { self.init([]) }

    /// Reads the file.
    public init(_ content: [UInt8]) {
        let parser = RedirectParser(content)
        (rules, problems) = (parser.rules, parser.problems)
        hasProxyRules = rules.contains { $0.proxyOrigin != nil }
        hasForcedRules = rules.contains(where: \.isForced)
        dependsOnMoreThanPath = rules.contains { rule in
            // Such a target may lead back to itself for one host or query, and not for another.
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

    /// Whether any rule shows a page at another address.
    public var hasRewrites: Bool { rules.contains { $0.status == 200 } }

    /// The redirects that nobody ever sees, because there is something else at the old address. `isShadowed` says so of a decoded path, and
    /// is told where the rule leads.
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

    /// The rules that lead to nothing on this site. `exists` says whether there is something at a decoded path.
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

    /// The redirects that lead to others without an end. `exists` says whether there is something at a decoded path.
    public func redirectLoops(_ exists: (String) -> Bool) -> [RuleProblem] {
        rules.compactMap { rule in
            guard RedirectRule.redirectStatuses.contains(rule.status), rule.sourceOrigin == nil,
                rule.parameters.isEmpty,
                rule.languages.isEmpty, isRedirectLoop(from: rule.source.examplePath, exists)
            else { return nil }
            return RuleProblem(
                file: "_redirects", line: rule.line,
                reason:
                    "Visitors are sent on again and again from \(rule.source.examplePath), until their browser gives up."
            )
        }
    }

    /// Browsers follow twenty redirects.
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

    /// Whether there are none.
    public var isEmpty: Bool { rules.isEmpty }
    /// How many there are.
    public var count: Int { rules.count }

    /// What the first rule says that fits. With `onlyForced`, the others don't count. A redirect for which `isLoop` is true of its path
    /// leads back here: the next rule is asked.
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

    /// The rules that may fit, in their order.
    private func candidates(for path: [UInt8]) -> [Int] {
        let exact = rulesByPath[String(decoding: RulePath.withoutTrailingSlash(path), as: UTF8.self)] ?? []
        let first = path.dropFirst().prefix { $0 != RulePath.slash }
        let patterns = rulesByFirstSegment[String(decoding: first, as: UTF8.self)] ?? []
        if exact.isEmpty, patterns.isEmpty { return unindexedRules }
        return (exact + patterns + unindexedRules).sorted()
    }

    /// The first part of the path if that is given in full.
    private static func firstSegment(of source: PathPattern) -> String? {
        guard case .literal(let text) = source.parts.first else { return nil }
        let rest = text.dropFirst()
        guard let end = rest.firstIndex(of: RulePath.slash) else { return nil }
        return String(decoding: rest[..<end], as: UTF8.self)
    }

    private static func decision(
        of rule: RedirectRule, for request: RuleRequest, _ captures: PathPattern.Captures, _ isLoop: (String) -> Bool
    ) -> Decision? {
        let target = rule.target
        var path = target.path.render(captures)
        if target.origin == nil || path.isEmpty || path.hasPrefix("/") {
            // Two slashes in front would lead to another site.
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
        var location = path + (query.map { "?" + $0 } ?? "") + target.fragment
        var isSameOrigin = true
        if let originTemplate = target.origin {
            let origin = originTemplate.render(captures)
            guard let address = AbsoluteURL(origin), address.remainder.isEmpty else { return nil }
            location = origin + location
            isSameOrigin = address.host == request.host && address.isSecure == request.isSecure
        }
        let canonical = RulePath.canonical(path.utf8)
        if isSameOrigin, (canonical == request.path && query ?? "" == request.query ?? "") || isLoop(canonical) {
            return nil
        }
        return .redirect(to: location, status: rule.status)
    }
}
