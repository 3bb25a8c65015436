/// The result of importing a directory and activating the release.
public struct PublicationResult: Sendable, Equatable {
    /// The release that is active now.
    public var release: ReleaseID
    /// The previously active release; nil if there was none or it could not be read.
    public var previous: ReleaseID?
    /// The active release's manifest.
    public var manifest: Manifest
    /// The differences from the previous release.
    public var changes: SiteChanges
    /// The files in the directory that were skipped.
    public var skippedFiles: SkipSummary
    /// Non-fatal problems to report to the user.
    public var warnings: [ImportWarning]
    /// The number of files that had to be read; the rest were unchanged since the last import.
    public var filesRead: Int
    /// The old releases and objects that garbage collection deleted. For files removed from the site, see `changes`.
    public var removed: GarbageCollectionStats

    /// Whether the active release changed.
    public var isNew: Bool { release != previous }
}

/// The numbers of files added, changed and removed between two releases.
public struct SiteChanges: Sendable, Equatable, CustomStringConvertible {
    /// The number of files that only the new release has.
    public private(set) var added = 0
    /// The number of files whose content changed.
    public private(set) var changed = 0
    /// The number of files that only the old release has.
    public private(set) var removed = 0

    /// Whether both releases have the same files.
    public var isEmpty: Bool { self == SiteChanges() }

    /// A user-facing summary of the three counts.
    public var description: String { "\(added) added, \(changed) changed, \(removed) removed" }

    /// No difference.
    init() {}

    /// Compares `old` with `new`. If `old` is nil, all files count as added.
    public init(from old: Manifest?, to new: Manifest) {
        guard let old = old?.files else {
            added = new.files.count
            return
        }
        var position = 0
        for line in new.files.indices.lazy.map(new.files.line) {
            while position < old.count, EscapedPath.precedes(old.line(at: position).path, line.path) {
                removed += 1
                position += 1
            }
            guard position < old.count, old.line(at: position).path == line.path else {
                added += 1
                continue
            }
            if old.line(at: position).object != line.object { changed += 1 }
            position += 1
        }
        removed += old.count - position
    }
}
