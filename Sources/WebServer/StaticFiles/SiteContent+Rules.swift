internal import Releases
internal import SiteRules

/// Files and the site's own rules: which of them a request meets first.
extension SiteContent {
    /// What is at a decoded path, or what a rule says that goes before files. `request` tells the rest of what is asked; sites without rules
    /// never need it. Throws if a file can't be read.
    func resolve(at path: String, _ request: () -> RuleRequest) throws(StoreError) -> Resolution {
        // Most sites have no rules, or none that asks for more than the path: then what was found lately still holds.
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

    /// What a rule says where there is no file; nil if none is for it.
    func resolveRule(for request: RuleRequest) throws(StoreError) -> Resolution? {
        try redirects.decision(for: request).map { (match) throws(StoreError) in try self.outcome(match, to: request) }
    }

    private func resolveForcedRule(for request: RuleRequest) throws(StoreError) -> Resolution? {
        let match = redirects.decision(for: request, onlyForced: true) { [index] target in
            // A site that sends `/a` to `/a/` must not be sent back.
            guard let path = RulePath.decoded(target), case .redirect(let next) = index.resolve(path) else {
                return false
            }
            return RulePath.canonical(next.utf8) == request.path
        }
        return try match.map { (match) throws(StoreError) in try self.outcome(match, to: request) }
    }

    /// A page that a rule calls gone is gone at each of its addresses.
    private func resolveForcedError(of file: SiteFile, _ request: RuleRequest) throws(StoreError) -> Resolution? {
        var fileRequest = request
        fileRequest.path = RulePath.canonical(decoded: "/" + file.path)
        guard case .rewrite(_, let status)? = redirects.decision(for: fileRequest, onlyForced: true), status >= 400
        else {
            return nil
        }
        return try resolveForcedRule(for: fileRequest)
    }

    private func outcome(_ answer: RedirectRules.Decision, to request: RuleRequest) throws(StoreError) -> Resolution {
        switch answer {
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

    /// The file that a visitor of this path sees, if need be after a redirect.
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

    /// What is at this path of the release, whatever its rules say; nil if that is no file.
    func fileIgnoringRedirects(at path: String) throws(StoreError) -> PreparedFile? {
        guard !Self.ruleFiles.contains(path), case .file(let file) = index.resolve(path) else { return nil }
        return try prepare(file, at: path, host: nil)
    }

    /// The nearest page for 404. `path` is in the spelling of ``RulePath``.
    func resolveNotFound(_ path: String, host: String?) throws(StoreError) -> Resolution {
        guard let page = index.notFoundPage(for: RulePath.decoded(path) ?? path) else {
            return .errorPage(nil, .notFound)
        }
        let path = "/" + page.path
        // The same page has other fields when it is asked for itself.
        let key = "404 " + (headers.dependsOnHost ? host ?? "" : "") + path
        if let known = cachedFile(key) { return .errorPage(known, .notFound) }
        let file = try prepare(page, at: path, host: host, as: .notFound)
        cache(file, as: key)
        return .errorPage(file, .notFound)
    }

    /// What tells the server about a site is no part of it.
    private static let ruleFiles = Set(
        ["/_redirects", "/_headers"].flatMap { file in ["", ".gz", ".br", ".zst"].map { file + $0 } })
}
