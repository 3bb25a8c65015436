internal import LinuxPlatform
internal import Releases
internal import ServiceLifecycle
internal import Synchronization
internal import WebServer
internal import Wire

/// Has a site served as its folder is, a moment after each change.
final class FolderReader: ThreadService {
    let threadName = "folder"
    private let folder: String
    private let store: ObjectStore
    private let site: ServedSite
    private let hasEnded = Atomic(false)
    private let wakeUp: WakeUp
    /// Signalled when the server listens: nobody is told before.
    private let listening: WakeUp
    private let tell: @Sendable (_ problems: [String], _ isFirst: Bool) -> Void

    /// The shortest time from one look to the next. Looking takes a sixth of the time at most.
    private static let pause = Duration.milliseconds(250)
    /// A file that has changed so lately may change again and look the same: clocks of file systems tick slowly.
    private static let doubt = Duration.milliseconds(3500)

    init(
        _ folder: String, store: ObjectStore, site: ServedSite, listening: WakeUp,
        tell: @escaping @Sendable (_ problems: [String], _ isFirst: Bool) -> Void
    ) throws(SystemError) {
        self.listening = listening
        (self.folder, self.store, self.site, self.tell) = (folder, store, site, tell)
        wakeUp = try WakeUp()
    }

    func end() {
        hasEnded.store(true, ordering: .releasing)
        wakeUp.signal()
    }

    private var isWanted: Bool { !hasEnded.load(ordering: .acquiring) }

    func work() {
        var known: SiteSurvey?
        var last: [String]?
        var again: Instant?
        while isWanted {
            let start = MonotonicClock.now()
            // What can't be looked at can't be read either, and that says why.
            let survey = try? SiteSurvey(of: folder)
            let looked = MonotonicClock.now()
            if survey == nil || survey != known || again.map({ $0 <= start }) ?? false {
                let (problems, isWhole) = read()
                guard isWanted else { return }
                again = survey != known ? looked.advanced(by: Self.doubt) : nil
                known = isWhole ? survey : nil
                while last == nil, isWanted, !listening.wait(until: MonotonicClock.now().advanced(by: Self.pause)) {}
                guard isWanted else { return }
                if problems != last { tell(problems, last == nil) }
                last = problems
            }
            _ = wakeUp.wait(until: MonotonicClock.now().advanced(by: max(Self.pause, start.duration(to: looked) * 6)))
        }
    }

    /// Serves the folder as it is now. What people should know of it, and whether nothing has to be read again.
    private func read() -> (problems: [String], isWhole: Bool) {
        var prepared: ServedSite.Prepared?
        do throws(ImportError) {
            let publication = try store.importAndActivate(
                folder, keepingPrevious: 1, compressing: false, while: { self.isWanted }
            ) {
                manifest throws(StoreError) in prepared = try site.prepare(manifest, from: store)
            }
            if let prepared { site.activate(prepared) }
            let faults = publication.leftOut.faults.files.map { "\($0)" }
            return (publication.warnings.map { "\($0)" } + faults, !publication.leftOut.isUnfinished)
        } catch {
            let isServing = site.release != nil
            if !isServing { site.unavailable(reason: error.what + ".") }
            return ([error.what + (isServing ? ". You still see the site as it was before." : ".")], false)
        }
    }
}
