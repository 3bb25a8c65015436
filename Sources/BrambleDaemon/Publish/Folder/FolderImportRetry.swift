internal import Releases
internal import Wire

/// When it is worth trying again to make a release of a directory that gave none, or not all that it has.
///
/// A directory that has changed is tried at once. Else what stood in the way may have gone, so it is tried after pauses that
/// grow, and so is one with a file that never stops changing, such as a log. But a disk that was full is only tried when there
/// is more room: each attempt would fill it anew.
struct SiteRetry {
    /// All that an attempt depends on.
    struct Sight: Equatable {
        /// What the directory is like, or why it can't be a site.
        var site: Result<SiteSurvey, ImportError>
        /// How many bytes are free where releases are kept.
        var room: UInt64
        /// How long the look took.
        var duration = Duration.zero
    }

    private let before: Sight
    private let wantsRoom: Bool
    private let isUnfinished: Bool
    private let due: Instant
    private let pause: Duration

    private static let shortest = Duration.seconds(5)
    private static let longest = Duration.seconds(3600)
    /// Most files are whole some time, and then people wait for them.
    private static let longestForUnfinished = Duration.seconds(60)

    /// After an attempt that ended at `now`; `earlier` is what the one before it came to. `error` is nil for a release without
    /// some of the files.
    init(after error: ImportError?, seeing sight: Sight, earlier: SiteRetry?, at now: Instant) {
        before = sight
        if case .store(.noSpace)? = error { wantsRoom = true } else { wantsRoom = false }
        if case .changing? = error { isUnfinished = true } else { isUnfinished = error == nil }
        let isSame = earlier?.before.site == sight.site || isUnfinished && earlier?.isUnfinished == true
        let limit = isUnfinished ? Self.longestForUnfinished : Self.longest
        pause = min(limit, isSame ? (earlier?.pause ?? .zero) * 2 : Self.shortest)
        due = now.advanced(by: pause)
    }

    /// Whether to try again now.
    func isWorthwhile(seeing sight: Sight, at now: Instant) -> Bool {
        if isUnfinished { return now >= due }
        if sight.site != before.site { return true }
        return wantsRoom ? sight.room > before.room + before.room / 10 : now >= due
    }

    /// How long to wait until the directory is looked at again: looking is not to be what the node does all day.
    var lookPause: Duration { max(Self.shortest, before.duration * 20) }
}
