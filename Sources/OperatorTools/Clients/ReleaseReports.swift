public import Releases
internal import Settings

/// How two releases differ.
public struct ReleaseDifference: Codable, Hashable, Sendable {
    /// What people call the older release.
    public var before: String
    /// What they call the newer one.
    public var new: String
    /// The files that only the newer one has.
    public var added: [String] = []
    /// The files that are different.
    public var changed: [String] = []
    /// The files that only the older one has.
    public var removed: [String] = []

    /// For people, a line each.
    public var lines: [String] {
        let files = added.map { ("+", $0) } + changed.map { ("~", $0) } + removed.map { ("-", $0) }
        let head = "From release \(before) to \(new): "
        guard !files.isEmpty else { return [head + "no difference."] }
        let counts = "\(added.count) added (+), \(changed.count) changed (~), \(removed.count) removed (-)"
        return [head + counts] + files.sorted { $0.1 < $1.1 }.map { "\($0) \(TerminalText.escape($1))" }
    }
}

/// What a folder has got.
public struct CheckoutReport: Codable, Hashable, Sendable {
    /// The release that it is up to date with.
    public var release: String
    /// The folder, as it was written.
    public var folder: String
    /// What was done.
    public var files: FolderCheckout.Outcome

    /// For people, a sentence or two a line.
    public var lines: [String] {
        let done = "\(HumanFormat.count(files.written, "file")) written, \(files.removed) removed"
        var lines = ["\(folder) is up to date with release \(release): \(done)."]
        if files.kept > 0 {
            let more = files.kept - files.keptFiles.count
            lines.append(
                "Not replaced, because they were changed in the folder too: \(files.keptFiles.joined(separator: ", "))"
                    + "\(more > 0 ? " and \(more) more" : ""). To replace them, use --force.")
        }
        return lines.map(TerminalText.escape)
    }
}
