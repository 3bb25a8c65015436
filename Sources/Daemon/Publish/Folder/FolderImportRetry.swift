internal import Releases
internal import Wire

/// The retry policy for a folder import that failed or was incomplete.
///
/// A folder that has changed is retried at once. An unchanged folder is retried with exponential backoff, and so is one
/// with a file that never stops changing, such as a log. A full disk is retried only when more space is free, because
/// each attempt would fill it again.
struct FolderImportRetry {
    /// The state of the folder and the disk, which determines the outcome of an import.
    struct Snapshot: Equatable {
        /// The result of scanning the folder, or the reason why it cannot be a site.
        var scan: Result<SiteScan, ImportError>
        /// The free space on the object store's disk.
        var freeBytes: UInt64
        /// How long the scan took.
        var duration = Duration.zero
    }

    private let lastSnapshot: Snapshot
    private let wasOutOfSpace: Bool
    /// Whether files were still changing during the import.
    private let isUnfinished: Bool
    private let nextAttempt: Instant
    private let backoff: Duration

    private static let policy = Backoff(from: .seconds(5), to: .seconds(3600))
    /// A lower cap, because most incomplete files are finished eventually and the user is waiting for them.
    private static let policyIfUnfinished = Backoff(from: policy.initial, to: .seconds(60))

    /// Creates the retry state after an attempt that ended at `now`. `earlier` is the state after the attempt before.
    /// `error` is nil if a release was made, but lacks some files.
    init(after error: ImportError?, given snapshot: Snapshot, earlier: FolderImportRetry?, at now: Instant) {
        lastSnapshot = snapshot
        if case .store(.noSpace)? = error { wasOutOfSpace = true } else { wasOutOfSpace = false }
        if case .fileKeptChanging? = error { isUnfinished = true } else { isUnfinished = error == nil }
        let isSameFailure = earlier?.lastSnapshot.scan == snapshot.scan || isUnfinished && earlier?.isUnfinished == true
        let policy = isUnfinished ? Self.policyIfUnfinished : Self.policy
        backoff = policy.delay(after: isSameFailure ? earlier?.backoff : nil)
        nextAttempt = now.advanced(by: backoff)
    }

    /// Whether to try again now.
    func shouldRetry(given snapshot: Snapshot, at now: Instant) -> Bool {
        if isUnfinished { return now >= nextAttempt }
        if snapshot.scan != lastSnapshot.scan { return true }
        return wasOutOfSpace
            ? snapshot.freeBytes > lastSnapshot.freeBytes + lastSnapshot.freeBytes / 10 : now >= nextAttempt
    }

    /// The delay until the next scan, which limits scanning to about 5% of the time.
    var scanInterval: Duration { max(Self.policy.initial, lastSnapshot.duration * 20) }
}
