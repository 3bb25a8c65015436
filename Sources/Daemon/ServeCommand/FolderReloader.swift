internal import LinuxPlatform
internal import Releases
internal import ServiceLifecycle
internal import Synchronization
internal import WebServer
internal import Wire

/// Polls a folder for `bramble serve`, and reloads the served site shortly after each change.
final class FolderReloader: ThreadService {
    let threadName = "folder"
    private let folder: String
    private let store: ObjectStore
    private let site: ServedSite
    private let isStopped = Atomic(false)
    private let wakeUp: EventFD
    /// Signalled when the server is listening. Nothing is reported before that.
    private let listening: EventFD
    private let onProblems: @Sendable (_ problems: [String], _ isFirst: Bool) -> Void

    /// The minimum polling interval. It grows for large folders, so that scanning takes at most a sixth of the time.
    private static let minPollInterval = Duration.milliseconds(250)
    /// The delay before a changed folder is read a second time. File timestamps are coarse, so a quick second change
    /// can look like none.
    private static let rereadDelay = Duration.milliseconds(3500)

    init(
        _ folder: String, store: ObjectStore, site: ServedSite, listening: EventFD,
        onProblems: @escaping @Sendable (_ problems: [String], _ isFirst: Bool) -> Void
    ) throws(SystemError) {
        self.listening = listening
        (self.folder, self.store, self.site, self.onProblems) = (folder, store, site, onProblems)
        wakeUp = try EventFD()
    }

    func requestStop() {
        isStopped.store(true, ordering: .releasing)
        wakeUp.signal()
    }

    private var isRunning: Bool { !isStopped.load(ordering: .acquiring) }

    func threadMain() {
        var loadedScan: SiteScan?
        var lastProblems: [String]?
        var rereadAt: Instant?
        while isRunning {
            let start = MonotonicClock.now()
            // If the scan fails, the import fails too and reports the reason.
            let scan = try? SiteScan(of: folder)
            let scannedAt = MonotonicClock.now()
            if scan == nil || scan != loadedScan || rereadAt.map({ $0 <= start }) ?? false {
                let (problems, isComplete) = reload()
                guard isRunning else { return }
                rereadAt = scan != loadedScan ? scannedAt.advanced(by: Self.rereadDelay) : nil
                loadedScan = isComplete ? scan : nil
                while lastProblems == nil, isRunning,
                    !listening.wait(until: MonotonicClock.now().advanced(by: Self.minPollInterval))
                {}
                guard isRunning else { return }
                if problems != lastProblems { onProblems(problems, lastProblems == nil) }
                lastProblems = problems
            }
            _ = wakeUp.wait(
                until: MonotonicClock.now().advanced(by: max(Self.minPollInterval, start.duration(to: scannedAt) * 6)))
        }
    }

    /// Imports and serves the folder. Returns the problems to report, and whether the import was complete and need not
    /// be repeated.
    private func reload() -> (problems: [String], isComplete: Bool) {
        var prepared: ServedSite.PreparedRelease?
        do throws(ImportError) {
            let result = try store.importAndActivate(
                folder, keepingPrevious: 1, compressing: false,
                translating: NetlifyImport(store: store, folder: folder), while: { self.isRunning }
            ) {
                manifest throws(StoreError) in prepared = try site.prepare(manifest, from: store)
            }
            if let prepared { site.activate(prepared) }
            let fileProblems = result.skippedFiles.problems.files.map { "\($0)" }
            return (result.warnings.map { "\($0)" } + fileProblems, !result.skippedFiles.hasChangingFiles)
        } catch {
            let isServing = site.release != nil
            if !isServing { site.markUnavailable(reason: error.summary + ".") }
            return ([error.summary + (isServing ? ". You still see the site as it was before." : ".")], false)
        }
    }
}
