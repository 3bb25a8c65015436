internal import Releases
internal import Wire

/// Tells when somebody has finished copying a site into a folder, for a new cluster has nobody to tell it.
///
/// A copy is finished once nothing has changed for a while.
struct FolderChangeDebouncer {
    /// What the folder was like when it was last taken up, or had nothing new.
    private var baseline: SiteScan?
    private var lastSurvey: SiteScan?
    private var lastChange = Instant.zero
    private var scanDuration = Duration.zero

    /// How long nothing may have changed.
    static let quietPeriod = Duration.seconds(15)
    /// The same while a file seems to be on its way. One that never comes is no reason to wait for ever.
    static let partialFileQuietPeriod = Duration.seconds(600)
    private static let minScanInterval = Duration.seconds(5)

    /// Whether a folder that looks like this now, after a look that took so long, has something new, and all of it.
    mutating func recordScan(_ survey: SiteScan, after duration: Duration = .zero, at now: Instant) -> Bool {
        scanDuration = duration
        guard survey == lastSurvey else {
            // The first look only tells what was there before.
            baseline = baseline ?? survey
            (lastSurvey, lastChange) = (survey, now)
            return false
        }
        let quietPeriod = Self.hasPartialFile(survey) ? Self.partialFileQuietPeriod : Self.quietPeriod
        guard survey != baseline, lastChange.advanced(by: quietPeriod) <= now else { return false }
        baseline = survey
        return true
    }

    /// Whether rsync is still copying a file, as far as one can tell: a part of `a.mp4` is called something like `.a.mp4.k3Xz9Q`.
    private static func hasPartialFile(_ survey: SiteScan) -> Bool {
        survey.skippedFiles.ignored.files.contains { file in
            let name = file.path.split(separator: "/").last ?? ""
            guard file.reason == .hidden, let dot = name.lastIndex(of: "."), dot != name.startIndex else {
                return false
            }
            let suffix = name[name.index(after: dot)...]
            return suffix.utf8.count == 6 && suffix.allSatisfy { $0.isLetter || $0.isNumber }
        }
    }

    /// How long to wait before the next look: looking is not to be what the node does all day.
    var scanInterval: Duration { max(Self.minScanInterval, scanDuration * 20) }
}
