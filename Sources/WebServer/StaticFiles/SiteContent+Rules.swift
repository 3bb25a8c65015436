internal import Releases
internal import SiteRules

/// Files and the site's own rules: which of them a request meets first.
extension SiteContent {
    /// What is at a decoded path, or what a rule says that goes before files. `request` tells the rest of what is asked; sites without rules
    /// never need it. Throws if a file can't be read.
    func answer(to path: String, _ request: () -> RuleRequest) throws(StoreError) -> Answer {
        // Most sites have no rules, or none that asks for more than the path: then what was found lately still holds.
        let asked = redirects.askForMore || headers.dependOnHost ? request() : nil
        if let asked, redirects.hasForced, let answer = try forcedAnswer(to: asked) { return answer }
        let key = headers.dependOnHost ? (asked?.host ?? "") + path : path
        if let file = recentFile(key) { return .file(file) }
        if asked == nil, redirects.hasForced, let answer = try forcedAnswer(to: request()) { return answer }
        guard !Self.ruleFiles.contains(path) else { return .nothing }
        switch index.resolve(path) {
        case .file(let file):
            if redirects.hasForced, path.dropFirst() != file.path, let answer = try forcedEnd(of: file, request()) {
                return answer
            }
            let file = try prepare(file, at: path, host: asked?.host)
            keep(file, as: key)
            return .file(file)
        case .redirect(let target): return .redirect(to: target, .movedPermanently, addsQuery: true)
        case .notFound: return .nothing
        }
    }

    /// What a rule says where there is no file; nil if none is for it.
    func ruleAnswer(to request: RuleRequest) throws(StoreError) -> Answer? {
        try redirects.answer(to: request).map { (answer) throws(StoreError) in try self.answer(answer, to: request) }
    }

    private func forcedAnswer(to request: RuleRequest) throws(StoreError) -> Answer? {
        let answer = redirects.answer(to: request, onlyForced: true) { [index] target in
            // A site that sends `/a` to `/a/` must not be sent back.
            guard let path = RulePath.decoded(target), case .redirect(let next) = index.resolve(path) else {
                return false
            }
            return RulePath.canonical(next.utf8) == request.path
        }
        return try answer.map { (answer) throws(StoreError) in try self.answer(answer, to: request) }
    }

    /// A page that a rule calls gone is gone at each of its addresses.
    private func forcedEnd(of file: SiteFile, _ request: RuleRequest) throws(StoreError) -> Answer? {
        var own = request
        own.path = RulePath.canonical(decoded: "/" + file.path)
        guard case .show(_, let status)? = redirects.answer(to: own, onlyForced: true), status >= 400 else {
            return nil
        }
        return try forcedAnswer(to: own)
    }

    private func answer(_ answer: RedirectRules.Answer, to request: RuleRequest) throws(StoreError) -> Answer {
        switch answer {
        case .redirect(let location, let status):
            return .redirect(to: location, Status(rawValue: status) ?? .found, addsQuery: false)
        case .fetch(let origin, let path): return .fetch(origin, path: path)
        case .show(let path, let status):
            let status = Status(rawValue: status) ?? .ok
            guard let path = RulePath.decoded(path), let file = file(shownAt: path) else {
                return status == .ok ? try notFound(request.path, host: request.host) : .page(nil, status)
            }
            let asked = RulePath.decoded(request.path)
            let prepared = try prepare(file, at: asked ?? request.path, host: request.host, as: status)
            guard status == .ok else { return .page(prepared, status) }
            if let asked, !redirects.askForMore, !headers.dependOnHost { keep(prepared, as: asked) }
            return .file(prepared)
        }
    }

    /// The file that a visitor of this path sees, if need be after a redirect.
    private func file(shownAt path: String) -> SiteFile? {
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
    func ownFile(at path: String) throws(StoreError) -> PreparedFile? {
        guard !Self.ruleFiles.contains(path), case .file(let file) = index.resolve(path) else { return nil }
        return try prepare(file, at: path, host: nil)
    }

    /// The nearest page for 404. `path` is in the spelling of ``RulePath``.
    func notFound(_ path: String, host: String?) throws(StoreError) -> Answer {
        guard let page = index.notFoundPage(for: RulePath.decoded(path) ?? path) else { return .page(nil, .notFound) }
        let path = "/" + page.path
        // The same page has other fields when it is asked for itself.
        let key = "404 " + (headers.dependOnHost ? host ?? "" : "") + path
        if let known = recentFile(key) { return .page(known, .notFound) }
        let file = try prepare(page, at: path, host: host, as: .notFound)
        keep(file, as: key)
        return .page(file, .notFound)
    }

    /// What tells the server about a site is no part of it.
    private static let ruleFiles = Set(
        ["/_redirects", "/_headers"].flatMap { file in ["", ".gz", ".br", ".zst"].map { file + $0 } })
}
