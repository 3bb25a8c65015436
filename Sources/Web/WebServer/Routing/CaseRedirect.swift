internal import Releases
internal import SiteRules

/// Replaces a 404 with a redirect to the only file whose path differs in case. Private files count as absent.
struct CaseRedirect {
    let content: SiteContent
    let privatePages: PrivatePages
    let request: RuleRequest

    /// Returns nil if the 404 stays. The client must have passed the access check for the private area of `path`.
    func resolve(_ path: String?) -> SiteContent.Resolution? {
        guard let path else { return nil }
        let location = content.index.locationIgnoringCase(of: path) { file, location in
            // A rule from a case-insensitive host may be spelled unlike the file that it is meant to hide.
            let urls = [path, location, "/" + file.path]
            return (urls + urls.map { $0.lowercased() }).allSatisfy { isVisible(file, at: $0, from: path) }
        }
        return location.map { .redirect(to: $0, .movedPermanently, appendsQuery: true) }
    }

    private func isVisible(_ file: SiteFile, at url: String, from requestedPath: String) -> Bool {
        var redirected = request
        redirected.path = RulePath.canonical(decoded: url)
        return !SiteContent.ruleFiles.contains(url) && content.headers.credentials(for: url, path: url) == nil
            && privatePages.area(of: url) == privatePages.area(of: requestedPath)
            && !privatePages.isClosed(url, in: content.release) && content.forcedRulesAllow(file, at: redirected)
    }
}
