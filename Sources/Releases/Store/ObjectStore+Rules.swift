internal import SiteRules

extension ObjectStore {
    /// The content of a file at the top of a site that has rules for the web server; empty if there is none.
    public func rules(_ name: String, of site: Manifest) throws(StoreError) -> [UInt8] {
        guard let file = site.files[name] else { return [] }
        // One byte too many tells the reader that there is too much.
        guard file.size <= RuleProblem.longestFile else {
            return try beginning(of: file.object, count: Int(RuleProblem.longestFile) + 4)
        }
        return try read(file.object)
    }

    /// The lines of a site's rules that have no effect, and the one that would have asked for a password.
    func ruleProblems(in site: Manifest) -> (all: [RuleProblem], lostPassword: RuleProblem?) {
        let redirects = RedirectRules((try? rules("_redirects", of: site)) ?? [])
        let headers = HeaderRules((try? rules("_headers", of: site)) ?? [])
        let index = SiteIndex(site)
        let shadowed = redirects.shadowed { path, target in
            switch index.resolve(path) {
            case .file: true
            // A rule may say what happens anyway: that `/a` is at `/a/`.
            case .redirect(let other): other != target
            case .notFound: false
            }
        }
        let isThere = { (path: String) in if case .notFound = index.resolve(path) { false } else { true } }
        let lost = redirects.leadingNowhere(isThere) + redirects.endless(isThere)
        let misnamed = misnamedRules(in: site)
        let lostPassword = headers.lostPassword ?? misnamed.first { $0.hasPassword }?.problem
        let all = misnamed.map(\.problem) + redirects.problems + shadowed + lost + headers.problems
        // Where pages are shown at other addresses, they may have a password there.
        let useless = redirects.haveRewrites ? [] : headers.uselessPasswords(in: site.files.lazy.map(\.path))
        return (all + useless, lostPassword)
    }

    /// Editors add an ending that file managers hide.
    private func misnamedRules(in site: Manifest) -> [(problem: RuleProblem, hasPassword: Bool)] {
        ["_redirects", "_headers"].compactMap { name in
            guard site.files[name] == nil, let text = try? rules(name + ".txt", of: site), !text.isEmpty else {
                return nil
            }
            let problem = RuleProblem(
                file: name + ".txt", line: 1,
                reason: "The file must be called \(name), without .txt, so none of it counts.")
            return (problem, HeaderRules.mentionPassword(text))
        }
    }
}
