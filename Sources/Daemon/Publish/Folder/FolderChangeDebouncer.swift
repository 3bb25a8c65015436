internal import Releases
internal import Wire

/// Detects when a site has been completely copied into a folder, so that a new cluster can serve it without a command.
///
/// A copy counts as complete after a quiet period without changes.
struct FolderChangeDebouncer {
    /// The folder's state before the last import, or at the last detected copy.
    private var baseline: SiteScan?
    private var lastScan: SiteScan?
    private var lastChangeAt = Instant.zero
    private var scanDuration = Duration.zero

    /// How long the folder must stay unchanged.
    static let quietPeriod = Duration.seconds(15)
    /// The quiet period while a partial file is present. It is finite, because the transfer may have been abandoned.
    static let partialFileQuietPeriod = Duration.seconds(600)
    private static let minScanInterval = Duration.seconds(5)

    /// `baseline` is a scan from before the last import, so that a copy during that import is detected. Without one,
    /// the first scan is the baseline.
    init(baseline: SiteScan? = nil) { self.baseline = baseline }

    /// Records a scan that took `duration`. Returns true, once per change, when the folder has new contents and the
    /// quiet period has passed.
    mutating func recordScan(_ scan: SiteScan, after duration: Duration = .zero, at now: Instant) -> Bool {
        scanDuration = duration
        guard scan == lastScan else {
            baseline = baseline ?? scan
            (lastScan, lastChangeAt) = (scan, now)
            return false
        }
        let quietPeriod = Self.hasPartialFile(scan) ? Self.partialFileQuietPeriod : Self.quietPeriod
        guard scan != baseline, lastChangeAt.advanced(by: quietPeriod) <= now else { return false }
        baseline = scan
        return true
    }

    /// Whether rsync seems to be copying a file: it names a partial `a.mp4` something like `.a.mp4.k3Xz9Q`.
    private static func hasPartialFile(_ scan: SiteScan) -> Bool {
        scan.skippedFiles.ignored.files.contains { file in
            let name = file.path.split(separator: "/").last ?? ""
            guard file.reason == .hidden, let dot = name.lastIndex(of: "."), dot != name.startIndex else {
                return false
            }
            let suffix = name[name.index(after: dot)...]
            return suffix.utf8.count == 6 && suffix.allSatisfy { $0.isLetter || $0.isNumber }
        }
    }

    /// The delay until the next scan, which limits scanning to about 5% of the time.
    var scanInterval: Duration { max(Self.minScanInterval, scanDuration * 20) }
}
