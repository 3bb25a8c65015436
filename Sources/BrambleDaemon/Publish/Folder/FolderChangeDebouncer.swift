internal import Releases
internal import Wire

/// Tells when somebody has finished copying a site into a folder, for a new cluster has nobody to tell it.
///
/// A copy is finished once nothing has changed for a while.
struct FolderWatch {
    /// What the folder was like when it was last taken up, or had nothing new.
    private var known: SiteSurvey?
    private var last: SiteSurvey?
    private var lastChange = Instant.zero
    private var lookTime = Duration.zero

    /// How long nothing may have changed.
    static let calm = Duration.seconds(15)
    /// The same while a file seems to be on its way. One that never comes is no reason to wait for ever.
    static let patience = Duration.seconds(600)
    private static let shortestPause = Duration.seconds(5)

    /// Whether a folder that looks like this now, after a look that took so long, has something new, and all of it.
    mutating func hasFinished(_ survey: SiteSurvey, after duration: Duration = .zero, at now: Instant) -> Bool {
        lookTime = duration
        guard survey == last else {
            // The first look only tells what was there before.
            known = known ?? survey
            (last, lastChange) = (survey, now)
            return false
        }
        let calm = Self.isArriving(survey) ? Self.patience : Self.calm
        guard survey != known, lastChange.advanced(by: calm) <= now else { return false }
        known = survey
        return true
    }

    /// Whether rsync is still copying a file, as far as one can tell: a part of `a.mp4` is called something like `.a.mp4.k3Xz9Q`.
    private static func isArriving(_ survey: SiteSurvey) -> Bool {
        survey.leftOut.others.files.contains { file in
            let name = file.path.split(separator: "/").last ?? ""
            guard file.reason == .hidden, let dot = name.lastIndex(of: "."), dot != name.startIndex else {
                return false
            }
            let end = name[name.index(after: dot)...]
            return end.utf8.count == 6 && end.allSatisfy { $0.isLetter || $0.isNumber }
        }
    }

    /// How long to wait before the next look: looking is not to be what the node does all day.
    var pause: Duration { max(Self.shortestPause, lookTime * 20) }
}
