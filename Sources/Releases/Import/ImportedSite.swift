public import SiteRules

/// What became of a directory.
public struct ImportedSite: Sendable, Equatable {
    /// The files of the site; their objects are in the store. The manifest itself is not kept yet.
    public var manifest: Manifest
    /// What was left out.
    public var skippedFiles: SkipSummary
    /// What people should know although the import succeeded.
    public var warnings: [ImportWarning]
    /// How many files had to be read; the others were as the last import saw them.
    public var filesRead: Int
}

/// Something people should know although an import succeeded.
public enum ImportWarning: Sendable, Equatable, CustomStringConvertible {
    /// The top of the site has no `index.html`, so `/` answers 404.
    case noIndexPage(directory: String)
    /// A line of the site's rules that is not followed.
    case ruleProblem(RuleProblem)
    /// So many more lines are not followed.
    case moreRuleProblems(Int)
    /// What the files were like could not be noted: the next import reads all of them again.
    case cacheNotSaved(StoreError)
    /// Old releases could not be removed, so they still take up space.
    case oldReleasesNotRemoved(StoreError)

    /// What happened and what follows from it, for people.
    public var description: String {
        switch self {
        case .noIndexPage(let directory):
            "\(directory) has no index.html at the top level, so the site's home page is \"404 Not Found\". Add one."
        case .ruleProblem(let problem): "\(problem)"
        case .moreRuleProblems(let count): "\(count) more lines of _redirects and _headers have no effect"
        case .cacheNotSaved(let error): "the site is served, but the next start will take longer: \(error)"
        case .oldReleasesNotRemoved(let error): "the site is served, but old releases still take up space: \(error)"
        }
    }
}
