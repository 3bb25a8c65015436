internal import SiteRules

extension ObjectStore {
    /// Reads a site's top-level rules file, such as `_redirects`. Returns no bytes if the file doesn't exist.
    public func readRulesFile(_ name: String, of site: Manifest) throws(StoreError) -> [UInt8] {
        guard let file = site.files[name] else { return [] }
        // Read just past the limit (one byte plus a byte order mark), so that the parser reports the file as too large.
        guard file.size <= RuleProblem.maxFileSize else {
            return try readPrefix(of: file.object, count: Int(RuleProblem.maxFileSize) + 4)
        }
        return try read(file.object)
    }

    /// Whether a site's `_redirects` passes requests to another server.
    public func hasProxyRules(in site: Manifest) throws(StoreError) -> Bool {
        RedirectRules(try readRulesFile("_redirects", of: site)).hasProxyRules
    }

    /// Returns all problems in a site's rules, and separately the first one that disables a Basic-Auth rule.
    func ruleProblems(in site: Manifest) -> (all: [RuleProblem], brokenPasswordRule: RuleProblem?) {
        let redirects = RedirectRules((try? readRulesFile("_redirects", of: site)) ?? [])
        let headers = HeaderRules((try? readRulesFile("_headers", of: site)) ?? [])
        let index = SiteIndex(site)
        let shadowed = redirects.shadowedRedirects { path, target in
            switch index.resolve(path) {
            case .file: true
            // Don't report a rule that only repeats the built-in redirect from `/a` to `/a/`.
            case .redirect(let other): other != target
            case .notFound: false
            }
        }
        let exists = { (path: String) in if case .notFound = index.resolve(path) { false } else { true } }
        let broken = redirects.brokenTargets(exists) + redirects.redirectLoops(exists)
        let misnamed = misnamedRulesFiles(in: site)
        let brokenPasswordRule = headers.brokenPasswordRule ?? misnamed.first { $0.hasPassword }?.problem
        let all = misnamed.map(\.problem) + redirects.problems + shadowed + broken + headers.problems
        // With rewrites, a password may protect a URL that matches no file.
        let unused = redirects.hasRewrites ? [] : headers.unusedPasswordRules(in: site.files.lazy.map(\.path))
        return (all + unused, brokenPasswordRule)
    }

    /// Returns a problem with the place where the user wrote the rule.
    func attribute(_ problem: RuleProblem, in site: Manifest) -> RuleProblem {
        MergedRuleFile.attribute(problem, in: (try? readRulesFile(problem.file, of: site)) ?? [])
    }

    /// Whether a site has a rules file that isn't only generated.
    func hasOwnRulesFile(_ name: String, in site: Manifest) -> Bool {
        let file = MergedRuleFile((try? readRulesFile(name, of: site)) ?? [])
        return site.files[name] != nil && (file.section.isEmpty || !file.own.isEmpty)
    }

    /// Finds rules files saved with a `.txt` extension, which editors add and file managers hide.
    private func misnamedRulesFiles(in site: Manifest) -> [(problem: RuleProblem, hasPassword: Bool)] {
        ["_redirects", "_headers"].compactMap { name in
            guard !hasOwnRulesFile(name, in: site), let text = try? readRulesFile(name + ".txt", of: site),
                !text.isEmpty
            else {
                return nil
            }
            let problem = RuleProblem(
                file: name + ".txt", line: 1,
                reason: "The file must be called \(name), without .txt, so all of it is ignored.")
            return (problem, HeaderRules.mentionsBasicAuth(text))
        }
    }
}
