/// What an import into the active release did.
public struct PublicationResult: Sendable, Equatable {
    /// The release that is active now.
    public var release: ReleaseID
    /// The one that was active before; nil if there was none or it could not be read.
    public var previous: ReleaseID?
    /// The active release's manifest.
    public var manifest: Manifest
    /// What is different from the previous release.
    public var changes: SiteChanges
    /// What the directory has and the site has not.
    public var skippedFiles: SkipSummary
    /// What people should know although all went well.
    public var warnings: [ImportWarning]
    /// How many files had to be read; the others were as the last import saw them.
    public var filesRead: Int
    /// What was removed of old releases.
    public var removed: GarbageCollectionStats

    /// Whether another release is active than before.
    public var isNew: Bool { release != previous }
}

/// In how many files a release differs from another.
public struct SiteChanges: Sendable, Equatable, CustomStringConvertible {
    /// Files that the earlier release does not have.
    public private(set) var added = 0
    /// Files with other content.
    public private(set) var changed = 0
    /// Files that only the earlier release has.
    public private(set) var removed = 0

    /// Whether both have the same files.
    public var isEmpty: Bool { self == SiteChanges() }

    /// The three numbers, for people.
    public var description: String { "\(added) added, \(changed) changed, \(removed) removed" }

    /// No difference.
    init() {}

    /// What becomes of the files of `old` with `new`.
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
