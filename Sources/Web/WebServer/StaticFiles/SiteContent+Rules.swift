internal import Releases
internal import SiteRules

/// Path resolution: the precedence between files and `_redirects` rules.
extension SiteContent {
    /// Resolves a decoded path to a forced rule or a file. Throws if a file can't be read.
    ///
    /// `request` supplies the other request properties lazily, because sites without rules never need them.
    func resolve(at path: String, _ request: () -> RuleRequest) throws(StoreError) -> Resolution {
        // For most sites, the result depends only on the path, so a cached file is still valid.
        let ruleRequest = redirects.dependsOnMoreThanPath || headers.dependsOnHost ? request() : nil
        if let ruleRequest, redirects.hasForcedRules, let forced = try resolveForcedRule(for: ruleRequest) {
            return forced
        }
        let key = headers.dependsOnHost ? (ruleRequest?.host ?? "") + path : path
        if let file = cachedFile(key) { return .file(file) }
        if ruleRequest == nil, redirects.hasForcedRules, let forced = try resolveForcedRule(for: request()) {
            return forced
        }
        guard !Self.ruleFiles.contains(path) else { return .noMatch }
        switch index.resolve(path) {
        case .file(let file):
            if redirects.hasForcedRules, path.dropFirst() != file.path,
                let forced = try resolveForcedError(of: file, request())
            {
                return forced
            }
            let file = try prepare(file, at: path, host: ruleRequest?.host)
            cache(file, as: key)
            return .file(file)
        case .redirect(let target): return .redirect(to: target, .movedPermanently, appendsQuery: true)
        case .notFound: return .noMatch
        }
    }

    /// Applies the redirect rules to a path without a file; nil if no rule matches.
    func resolveRule(for request: RuleRequest) throws(StoreError) -> Resolution? {
        try redirects.decision(for: request).map { (match) throws(StoreError) in try self.resolve(match, for: request) }
    }

    /// Applies the forced rules (`!` in `_redirects`), which take precedence over files; nil if none matches.
    private func resolveForcedRule(for request: RuleRequest) throws(StoreError) -> Resolution? {
        try forcedDecision(for: request).map { (match) throws(StoreError) in try self.resolve(match, for: request) }
    }

    /// Whether the forced rules let a request for one of a file's URLs get that file. This reads nothing from disk.
    func forcedRulesAllow(_ file: SiteFile, at request: RuleRequest) -> Bool {
        switch forcedDecision(for: request) {
        case nil: !hasForcedError(for: Self.request(request, atPathOf: file))
        case .rewrite(let path, 200)?: RulePath.decoded(path).flatMap(self.file(servedAt:)) == file
        default: false
        }
    }

    private func forcedDecision(for request: RuleRequest) -> RedirectRules.Decision? {
        redirects.decision(for: request, onlyForced: true) { [index] target in
            // Avoid a redirect loop between a rule and the trailing-slash redirect, such as `/a` to `/a/` and back.
            guard let path = RulePath.decoded(target), case .redirect(let next) = index.resolve(path) else {
                return false
            }
            return RulePath.canonical(next.utf8) == request.path
        }
    }

    /// Applies a forced rule with an error status for the file's own path, so that a removed page is gone at all of its
    /// URLs.
    private func resolveForcedError(of file: SiteFile, _ request: RuleRequest) throws(StoreError) -> Resolution? {
        let fileRequest = Self.request(request, atPathOf: file)
        return hasForcedError(for: fileRequest) ? try resolveForcedRule(for: fileRequest) : nil
    }

    private func hasForcedError(for request: RuleRequest) -> Bool {
        guard case .rewrite(_, let status)? = redirects.decision(for: request, onlyForced: true) else { return false }
        return status >= 400
    }

    private static func request(_ request: RuleRequest, atPathOf file: SiteFile) -> RuleRequest {
        var fileRequest = request
        fileRequest.path = RulePath.canonical(decoded: "/" + file.path)
        return fileRequest
    }

    /// Converts the decision of a matching redirect rule to a ``Resolution``.
    private func resolve(_ decision: RedirectRules.Decision, for request: RuleRequest) throws(StoreError) -> Resolution
    {
        switch decision {
        case .redirect(let location, let status):
            return .redirect(to: location, ResponseStatus(rawValue: status) ?? .found, appendsQuery: false)
        case .proxy(let origin, let path): return .proxy(origin, path: path)
        case .rewrite(let path, let status):
            let status = ResponseStatus(rawValue: status) ?? .ok
            guard let path = RulePath.decoded(path), let file = file(servedAt: path) else {
                return status == .ok ? try resolveNotFound(request.path, host: request.host) : .errorPage(nil, status)
            }
            let requestedPath = RulePath.decoded(request.path)
            let prepared = try prepare(file, at: requestedPath ?? request.path, host: request.host, as: status)
            guard status == .ok else { return .errorPage(prepared, status) }
            if let requestedPath, !redirects.dependsOnMoreThanPath, !headers.dependsOnHost {
                cache(prepared, as: requestedPath)
            }
            return .file(prepared)
        }
    }

    /// The file served at `path`, following one redirect if necessary.
    private func file(servedAt path: String) -> SiteFile? {
        guard !Self.ruleFiles.contains(path) else { return nil }
        switch index.resolve(path) {
        case .file(let file): return file
        case .redirect(let target):
            guard let next = RulePath.decoded(RulePath.canonical(target.utf8)),
                case .file(let file) = index.resolve(next)
            else { return nil }
            return file
        case .notFound: return nil
        }
    }

    /// The file at `path`, ignoring the redirect rules; nil if there is none.
    func fileIgnoringRedirects(at path: String) throws(StoreError) -> PreparedFile? {
        guard !Self.ruleFiles.contains(path), case .file(let file) = index.resolve(path) else { return nil }
        return try prepare(file, at: path, host: nil)
    }

    /// Resolves to the nearest 404 page. `path` must be in the canonical form of `RulePath`.
    func resolveNotFound(_ path: String, host: String?) throws(StoreError) -> Resolution {
        guard let page = index.notFoundPage(for: RulePath.decoded(path) ?? path) else {
            return .errorPage(nil, .notFound)
        }
        let path = "/" + page.path
        // Use a separate cache key, because the page has other headers when it is requested directly.
        let key = "404 " + (headers.dependsOnHost ? host ?? "" : "") + path
        if let cached = cachedFile(key) { return .errorPage(cached, .notFound) }
        let file = try prepare(page, at: path, host: host, as: .notFound)
        cache(file, as: key)
        return .errorPage(file, .notFound)
    }

    /// The files that configure the server and are never served.
    static let ruleFiles = Set(
        ["/_redirects", "/_headers", "/netlify.toml"].flatMap { file in ["", ".gz", ".br", ".zst"].map { file + $0 } })
}
