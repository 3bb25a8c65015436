internal import Releases
internal import Wire

/// When it is worth trying again to make a release of a directory that gave none, or not all that it has.
///
/// A directory that has changed is tried at once. Else what stood in the way may have gone, so it is tried after pauses that
/// grow, and so is one with a file that never stops changing, such as a log. But a disk that was full is only tried when there
/// is more room: each attempt would fill it anew.
struct FolderImportRetry {
    /// All that an attempt depends on.
    struct Snapshot: Equatable {
        /// What the directory is like, or why it can't be a site.
        var survey: Result<SiteScan, ImportError>
        /// How many bytes are free where releases are kept.
        var freeBytes: UInt64
        /// How long the look took.
        var duration = Duration.zero
    }

    private let lastSnapshot: Snapshot
    private let wasOutOfSpace: Bool
    private let isUnfinished: Bool
    private let nextAttempt: Instant
    private let backoff: Duration

    private static let minBackoff = Duration.seconds(5)
    private static let maxBackoff = Duration.seconds(3600)
    /// Most files are whole some time, and then people wait for them.
    private static let maxBackoffIfUnfinished = Duration.seconds(60)

    /// After an attempt that ended at `now`; `earlier` is what the one before it came to. `error` is nil for a release without
    /// some of the files.
    init(after error: ImportError?, given snapshot: Snapshot, earlier: FolderImportRetry?, at now: Instant) {
        lastSnapshot = snapshot
        if case .store(.noSpace)? = error { wasOutOfSpace = true } else { wasOutOfSpace = false }
        if case .fileKeptChanging? = error { isUnfinished = true } else { isUnfinished = error == nil }
        let isSame = earlier?.lastSnapshot.survey == snapshot.survey || isUnfinished && earlier?.isUnfinished == true
        let limit = isUnfinished ? Self.maxBackoffIfUnfinished : Self.maxBackoff
        backoff = min(limit, isSame ? (earlier?.backoff ?? .zero) * 2 : Self.minBackoff)
        nextAttempt = now.advanced(by: backoff)
    }

    /// Whether to try again now.
    func shouldRetry(given snapshot: Snapshot, at now: Instant) -> Bool {
        if isUnfinished { return now >= nextAttempt }
        if snapshot.survey != lastSnapshot.survey { return true }
        return wasOutOfSpace
            ? snapshot.freeBytes > lastSnapshot.freeBytes + lastSnapshot.freeBytes / 10 : now >= nextAttempt
    }

    /// How long to wait until the directory is looked at again: looking is not to be what the node does all day.
    var scanInterval: Duration { max(Self.minBackoff, lastSnapshot.duration * 20) }
}
