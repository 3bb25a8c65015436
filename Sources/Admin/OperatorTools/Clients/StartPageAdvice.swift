public import ControlAPI
internal import Glibc
internal import Releases
internal import Settings

/// Names the `bramble publish` command for a start page that isn't the top-level index page.
public struct StartPageAdvice {
    private let site: String
    private let options: PublishOptions

    /// Takes the arguments of the command that was run.
    public init(site: String, options: PublishOptions) { (self.site, self.options) = (site, options) }

    /// Adds the advice to a report, if there is a likely start page.
    public func add(to report: inout PublishReport) {
        // The daemon refuses a folder without an index page before it has read it.
        if report.files == nil, site != "-" {
            let pages = candidates
            report.startPages = pages.isEmpty ? nil : pages
        }
        report.offerStartPage(advice: advice)
    }

    /// The advice for a folder that has too many files, as with `node_modules`.
    var offer: String? { StartPage.offer(candidates, advice: advice) }

    /// The refusal for a page that was given in place of a folder; nil for any other name.
    var singlePageRefusal: String? {
        guard [".html", ".htm"].contains(where: site.lowercased().hasSuffix) else { return nil }
        return "\(site) is a single page, and a site is a folder. To publish only this page, run `mkdir new-site && "
            + "cp \(ShellWord.quoted(site)) new-site/index.html && \(command) new-site`. \(PublishErrorMessage.nothingPublished)"
    }

    private var candidates: [String] {
        StartPageSearch.candidates(inDirectory: site, headers: NetlifyProject.passwords(in: site))
    }

    private var command: String {
        "bramble publish" + (options.site.map { " --site \($0)" } ?? "") + (options.isDraft == true ? " --draft" : "")
    }

    private func advice(for page: StartPage) -> String {
        let option = "--start-page=\(ShellWord.quoted(page.path))"
        guard site != "-" else { return "add `\(option)` to the command" }
        let root = site.hasSuffix("/") ? site : site + "/"
        func has(_ path: String) -> Bool { access(root + path, F_OK) == 0 }
        // Only the option brings the project's rules along.
        let hasRules = page.ancestors.contains { folder in StartPage.passwordFiles.contains { has(folder + $0) } }
        return page.isIndex && has(page.path) && !hasRules && NetlifyProject.file(above: site) == nil
            ? "run `\(command) \(ShellWord.quoted(root + page.folder))`"
            : "run `\(command) \(option) \(ShellWord.quoted(site))`"
    }
}
