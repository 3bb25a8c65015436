public import Releases
internal import Settings

/// The files that differ between two releases.
public struct ReleaseDifference: Codable, Hashable, Sendable {
    /// The display name of the older release.
    public var before: String
    /// The display name of the newer release.
    public var new: String
    /// The files that only the newer release has.
    public var added: [String] = []
    /// The files whose content differs.
    public var changed: [String] = []
    /// The files that only the older release has.
    public var removed: [String] = []

    /// The user-facing output: a summary, then a line for each file.
    public var lines: [String] {
        let files = added.map { ("+", $0) } + changed.map { ("~", $0) } + removed.map { ("-", $0) }
        let heading = "From release \(before) to \(new): "
        guard !files.isEmpty else { return [heading + "no difference."] }
        let counts = "\(added.count) added (+), \(changed.count) changed (~), \(removed.count) removed (-)"
        return [heading + counts] + files.sorted { $0.1 < $1.1 }.map { "\($0) \(TerminalText.escape($1))" }
    }
}

/// The result of `bramble releases download`.
public struct DownloadReport: Codable, Hashable, Sendable {
    /// The display name of the release.
    public var release: String
    /// The zip's path, as the user gave it.
    public var file: String
    /// The number of files in the zip.
    public var files = 0

    /// The user-facing output.
    public var text: String {
        TerminalText.escape("\(file) has release \(release): \(HumanFormat.count(files, "file")).")
    }
}

/// The result of `bramble checkout`.
public struct CheckoutReport: Codable, Hashable, Sendable {
    /// The release that was checked out.
    public var release: String
    /// The folder's path, as the user gave it.
    public var folder: String
    /// The files that were written, removed and kept.
    public var files: FolderCheckout.Outcome

    /// The user-facing output.
    public var lines: [String] {
        let summary = "\(HumanFormat.count(files.written, "file")) written, \(files.removed) removed"
        var lines = ["\(folder) is up to date with release \(release): \(summary)."]
        if files.kept > 0 {
            let unlistedCount = files.kept - files.keptFiles.count
            lines.append(
                "Not replaced, because they were changed in the folder too: \(files.keptFiles.joined(separator: ", "))"
                    + "\(unlistedCount > 0 ? " and \(unlistedCount) more" : ""). To replace them, use --force.")
        }
        return lines.map(TerminalText.escape)
    }
}
