public import SiteRules

/// The result of importing a site.
public struct ImportedSite: Sendable, Equatable {
    /// The site's manifest. Its objects are in the store, but the manifest itself is not saved yet.
    public var manifest: Manifest
    /// The files that were skipped.
    public var skippedFiles: SkipSummary
    /// Non-fatal problems to report to the user.
    public var warnings: [ImportWarning]
    /// The number of files that had to be read; the rest were unchanged since the last import.
    public var filesRead: Int
    /// The pages that were more likely meant as the start page than what `/` serves, the most likely first.
    public var startPages: [String] = []

    /// Adds warnings. One about open pages goes first, because a status shows only a few.
    mutating func add(_ more: [ImportWarning]) {
        for warning in more {
            if case .unusedPassword = warning { warnings.insert(warning, at: 0) } else { warnings.append(warning) }
        }
    }
}

/// A non-fatal problem found during a successful import.
public enum ImportWarning: Sendable, Equatable, CustomStringConvertible {
    /// The site has no top-level `index.html`, so `/` responds with 404.
    case noIndexPage(directory: String)
    /// A finding about the start page, as a complete message.
    case startPage(String)
    /// A line of `_redirects` or `_headers` has no effect.
    case ruleProblem(RuleProblem)
    /// A password of `netlify.toml` protects no page.
    case unusedPassword(RuleProblem)
    /// The number of further rule problems that are not listed.
    case moreRuleProblems(Int)
    /// The site has rules for another host.
    case foreignRules(files: String)
    /// The site has programs that another host would run.
    case serverCode(files: String)
    /// A translator's message about rules that wait for the owner's consent.
    case offer(String)
    /// The import cache could not be saved, so the next import rereads all files.
    case cacheNotSaved(StoreError)
    /// Old releases could not be removed, so they still take up space.
    case oldReleasesNotRemoved(StoreError)

    /// A user-facing message with the problem and its consequence.
    public var description: String {
        switch self {
        case .noIndexPage(let directory):
            "\(directory) has no index.html at the top level, so the site's start page is \"404 Not Found\". Add one."
        case .startPage(let message): message
        case .ruleProblem(let problem): "\(problem)"
        case .unusedPassword(let problem):
            "A password in netlify.toml can't be used, so its pages are open to everybody, unless they already have one. \(problem)"
        case .moreRuleProblems(let count):
            "\(count) more \(count == 1 ? "line" : "lines") of _redirects and _headers \(count == 1 ? "has" : "have") no effect"
        case .foreignRules(let files):
            "Bramble doesn't follow the rules in \(files). Their redirects don't work, and pages that they protect are open "
                + "to everybody. Move the rules to _redirects and _headers."
        case .serverCode(let files):
            "Bramble doesn't run server code, so visitors can read it, with any passwords in it: \(files). Remove it "
                + "from the site and change those passwords, or run it as an app."
        case .offer(let message): message
        case .cacheNotSaved(let error): "the site is served, but the next start will take longer: \(error)"
        case .oldReleasesNotRemoved(let error): "the site is served, but old releases still take up space: \(error)"
        }
    }
}
