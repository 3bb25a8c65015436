public import Releases
internal import Settings

extension PublishReport {
    /// Creates a report from an outcome and the imported site, which is nil if nothing was imported.
    public init(_ outcome: PublishOutcome, of site: ImportedSite?) {
        self.init(outcome: outcome)
        guard let site else { return }
        (files, bytes) = (site.manifest.files.count, site.manifest.totalSize)
        skippedFiles = SkippedFilesStatus(site.skippedFiles)
        warnings = site.warnings.map(\.description) + outcome.linkWarnings
        startPages = site.startPages.isEmpty ? nil : site.startPages
    }

    /// Puts ``startPages`` before the refusal of a safety check, or the warnings of a published site. `advice` says how
    /// to choose one.
    public mutating func offerStartPage(advice: (StartPage) -> String) {
        guard let offer = StartPage.offer(startPages ?? [], advice: advice).map(TerminalText.escape) else { return }
        if let reason = outcome.rejectionReason {
            guard reason.contains("use --force") else { return }
            outcome.rejectionReason = "\(offer) \(reason.prefix(1).uppercased())\(reason.dropFirst())"
        } else {
            warnings = [offer] + (warnings ?? [])
        }
    }

    /// The lines to print: what was published, then any warnings. Empty if the site was rejected.
    public var text: [String] {
        guard outcome.rejectionReason == nil else { return [] }
        var lines = [summary]
        if let draft = outcome.draft {
            let name = outcome.release.map { String($0.prefix(8)) } ?? ""
            lines.append("To see it, open \(draft)")
            let site = outcome.site.map { " --site \($0)" } ?? ""
            lines.append("To publish it exactly as it is, run `bramble releases publish\(site) \(name)`.")
        }
        if let note = outcome.note { lines.append(note) }
        if let missing = outcome.missing { lines.append("Not yet on \(missing.joined(separator: "; ")).") }
        if let skippedFiles {
            if let text = skippedFiles.text { lines.append("Left out: \(text).") }
            if skippedFiles.problems.count > 0 {
                lines.append(
                    "Warning: left out of the site: \(skippedFiles.problems.text). If a file can't be read, make it readable "
                        + "(chmod -R a+rX), then publish again.")
            }
        }
        return (lines + (warnings ?? []).map { "Warning: \($0)" }).map(TerminalText.escape)
    }

    private var summary: String {
        let name = (outcome.number.map { "Release \($0)" } ?? "The site") + (outcome.site.map { " of \($0)" } ?? "")
        let nodes = outcome.nodes.map { HumanFormat.count($0, "node") }
        let size = files.map { files in
            HumanFormat.count(files, "file") + (bytes.map { ", " + HumanFormat.size($0) } ?? "")
        }
        if outcome.draft != nil {
            let name = "Draft \(outcome.release.map { String($0.prefix(8)) } ?? "")"
            return
                "\(name) is ready\(nodes.map { " on \($0)" } ?? "")\(size.map { " (\($0))" } ?? ""). Visitors still see the old site."
        }
        let state = "is live\(nodes.map { " on \($0)" } ?? "")"
        let unchangedPrefix = outcome.unchanged == true ? "Nothing has changed: " : ""
        return "\(unchangedPrefix)\(name) \(state)\(size.map { " (\($0))" } ?? "")."
    }
}
