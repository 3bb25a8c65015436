internal import SiteRules

extension ObjectStore {
    /// The content of a file at the top of a site that has rules for the web server; empty if there is none.
    public func readRulesFile(_ name: String, of site: Manifest) throws(StoreError) -> [UInt8] {
        guard let file = site.files[name] else { return [] }
        // One byte too many tells the reader that there is too much.
        guard file.size <= RuleProblem.maxFileSize else {
            return try readPrefix(of: file.object, count: Int(RuleProblem.maxFileSize) + 4)
        }
        return try read(file.object)
    }

    /// The lines of a site's rules that have no effect, and the one that would have asked for a password.
    func ruleProblems(in site: Manifest) -> (all: [RuleProblem], lostPassword: RuleProblem?) {
        let redirects = RedirectRules((try? readRulesFile("_redirects", of: site)) ?? [])
        let headers = HeaderRules((try? readRulesFile("_headers", of: site)) ?? [])
        let index = SiteIndex(site)
        let shadowed = redirects.shadowedRedirects { path, target in
            switch index.resolve(path) {
            case .file: true
            // A rule may say what happens anyway: that `/a` is at `/a/`.
            case .redirect(let other): other != target
            case .notFound: false
            }
        }
        let exists = { (path: String) in if case .notFound = index.resolve(path) { false } else { true } }
        let broken = redirects.brokenTargets(exists) + redirects.redirectLoops(exists)
        let misnamed = misnamedRules(in: site)
        let brokenPasswordRule = headers.brokenPasswordRule ?? misnamed.first { $0.hasPassword }?.problem
        let all = misnamed.map(\.problem) + redirects.problems + shadowed + broken + headers.problems
        // Where pages are shown at other addresses, they may have a password there.
        let unused = redirects.hasRewrites ? [] : headers.unusedPasswordRules(in: site.files.lazy.map(\.path))
        return (all + unused, brokenPasswordRule)
    }

    /// Editors add an ending that file managers hide.
    private func misnamedRules(in site: Manifest) -> [(problem: RuleProblem, hasPassword: Bool)] {
        ["_redirects", "_headers"].compactMap { name in
            guard site.files[name] == nil, let text = try? readRulesFile(name + ".txt", of: site), !text.isEmpty else {
                return nil
            }
            let problem = RuleProblem(
                file: name + ".txt", line: 1,
                reason: "The file must be called \(name), without .txt, so none of it counts.")
            return (problem, HeaderRules.mentionsBasicAuth(text))
        }
    }
}
