internal import ControlAPI
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Publishing
internal import Releases
internal import ServiceLifecycle
internal import Settings
internal import Synchronization
internal import Wire

/// Reads the node's site folder, on a thread of its own.
///
/// As long as nobody has published in the cluster, the node serves what is in it: it is read at the start, and while nothing is
/// but the page that comes with Bramble is served again and again, for whoever plugs a Pi in and copies a site onto it has no one to
/// tell. When a person asks for it, what has changed in the folder is published on all nodes. What was served before goes on being served until the new release is whole.
///
/// One thread does it all, for as long as the daemon runs: each new one would get memory of its own from the C library, and
/// what it gives back is for no other.
final class SitePublisher: Service {
    private struct Inbox {
        var directory: String
        var isAsked = true
        /// Whether a person has asked, and not the start of the daemon.
        var isOrdered = false
        var isEnding = false
    }

    private let inbox: Mutex<Inbox>
    private let wakeUp: WakeUp
    private let listedBefore: [ReleaseID]
    private let holder: SiteHolder
    private let cluster: ClusterPublisher
    private let facts: Facts
    private let logger: Logger

    /// How many releases of a folder are kept that nobody has published.
    private static let keptReleases = 9
    /// How often is looked at most whether a copy is finished, and how long nothing may have changed then.
    private static let looksAtCopy = 12
    private static let pauseInCopy = Duration.seconds(5)

    /// `listed`: the releases that were on the list when the node ran last.
    init(
        directory: String, listed: [ReleaseID], holder: SiteHolder, cluster: ClusterPublisher, facts: Facts,
        logger: Logger
    ) throws(SystemError) {
        inbox = Mutex(Inbox(directory: directory))
        wakeUp = try WakeUp()
        listedBefore = listed
        self.holder = holder
        self.cluster = cluster
        self.facts = facts
        self.logger = logger
    }

    /// Publishes what has changed in this directory, as a person has asked.
    func publish(_ directory: String) {
        inbox.withLock {
            $0.directory = directory
            ($0.isAsked, $0.isOrdered) = (true, true)
        }
        wakeUp.signal()
    }

    /// Publishes what came in by a command. Who names a folder gets it published as it is; but if it's the site folder, that is
    /// what its next reload is compared with.
    func publish(_ site: ImportedSite, _ wish: PublishWish, tell: @Sendable (PublishProgress) -> Bool) -> PublishOutcome
    {
        cluster.publish(site, wish, isOwnFolder: wish.isFolder || wish.path == siteFolder, tell: tell)
    }

    /// Shows a command what is in releases.
    func compare(_ wish: ComparisonWish, on channel: UnixChannel) {
        ReleaseReader(cluster: cluster).answer(wish, on: channel, siteFolder: siteFolder)
    }

    private var siteFolder: String { RealPath.of(inbox.withLock { $0.directory }) }

    /// Nobody waits for the thread at the end. It stops at the next file; but a dying card may hold a read for minutes, and a
    /// store that is left at any instant is whole.
    func run() async throws {
        _ = try NamedThread(name: "bramble-import") { self.work() }
        try? await gracefulShutdown()
        inbox.withLock { $0.isEnding = true }
        wakeUp.signal()
    }

    private func work() {
        if let lost = holder.serveWhatWasActive() {
            _ = holder.findGaps()
            cluster.lost(lost)
        }
        do {
            let poller = try Poller()
            try poller.add(wakeUp.descriptor, token: .init(0))
            var retry: SiteRetry?
            var isOrdered = false
            var watch: FolderWatch?
            while true {
                wakeUp.clear()
                let wish = inbox.withLock { inbox in
                    defer { (inbox.isAsked, inbox.isOrdered) = (false, false) }
                    return inbox
                }
                if wish.isEnding { return }
                // What a person asked for is tried until it is done.
                isOrdered = wish.isOrdered || isOrdered && retry != nil
                if wish.isAsked || retry != nil {
                    retry = turn(wish.directory, isAsked: wish.isAsked, isOrdered: isOrdered, retry)
                    watch = retry == nil && servesWelcomePage ? watch ?? FolderWatch() : nil
                }
                if let seen = watch { (watch, retry) = follow(wish.directory, seen) }
                let pause = retry?.lookPause ?? watch?.pause
                _ = try poller.wait(until: pause.map { MonotonicClock.now().advanced(by: $0) })
            }
        } catch {
            logger.error("the site's directory is no longer read: \(error)")
        }
    }

    /// Reads the directory if that is asked for or worth another trial. Answers when the next trial may be; nil if nothing
    /// is missing, or if people still see the release before it: whoever changes a site then says so.
    private func turn(_ directory: String, isAsked: Bool, isOrdered: Bool, _ retry: SiteRetry?) -> SiteRetry? {
        guard isOrdered || !holder.isPublished else { return nil }
        let isServing = facts.now.site != nil
        guard !isServing || retry != nil else {
            return read(directory, isOrdered: isOrdered, seeing: nil)
        }
        // Looked at before, so that nothing is written for a site that can't be, and no change in between is missed.
        var sight = look(at: directory)
        if !isAsked, let retry {
            guard retry.isWorthwhile(seeing: sight, at: MonotonicClock.now()) else { return retry }
            guard isServing || waitForCopy(to: directory, &sight) else { return retry }
        }
        return read(directory, isOrdered: isOrdered, seeing: sight, after: retry)
    }

    /// Whether nobody has a site yet, neither in the cluster nor on this node.
    private var servesWelcomePage: Bool {
        guard !holder.isPublished, let served = facts.now.site.flatMap({ ReleaseID($0.release) }) else { return false }
        return (try? holder.store.manifest(served)).map(PackagedSite.isAll) ?? false
    }

    /// Takes up what somebody has copied into the folder of a cluster that has no site yet. Answers how to go on watching, and when to
    /// try again what has failed.
    private func follow(_ directory: String, _ before: FolderWatch) -> (FolderWatch?, SiteRetry?) {
        var watch = before
        let sight = look(at: directory)
        if case .success(let survey) = sight.site,
            watch.hasFinished(survey, after: sight.duration, at: MonotonicClock.now()), survey.hasIndexPage,
            hasOwnPage(directory)
        {
            logger.notice("there is a new site in \(directory)")
            let retry = read(directory, isOrdered: false, seeing: sight)
            return (servesWelcomePage ? watch : nil, retry)
        }
        return (servesWelcomePage ? watch : nil, nil)
    }

    /// Whether the first page of a folder is another than the one that comes with Bramble. What can't be read is one, too: people are
    /// told of it when it is to be served.
    private func hasOwnPage(_ directory: String) -> Bool {
        guard let manifest = try? holder.store.importAndKeep(directory, while: isWanted).manifest else { return true }
        return !PackagedSite.hasFirstPage(manifest)
    }

    /// Somebody may just be copying a site: half of it should not be the first that people see. False if there is something else to do.
    private func waitForCopy(to directory: String, _ sight: inout SiteRetry.Sight) -> Bool {
        for _ in 0..<Self.looksAtCopy {
            if wakeUp.wait(until: MonotonicClock.now().advanced(by: Self.pauseInCopy)) { return false }
            let next = look(at: directory)
            defer { sight = next }
            if next.site == sight.site { return true }
        }
        // A file that never stops changing, such as a log, is no reason to show nothing.
        return true
    }

    private func look(at directory: String) -> SiteRetry.Sight {
        let began = MonotonicClock.now()
        let survey = Result { () throws(ImportError) in
            try SiteSurvey(of: directory, servedFrom: holder.store.path)
        }
        return SiteRetry.Sight(
            site: survey, room: Directory.freeBytes(in: holder.store.path) ?? 0,
            duration: began.duration(to: MonotonicClock.now()))
    }

    private func read(
        _ directory: String, isOrdered: Bool, seeing sight: SiteRetry.Sight?, after earlier: SiteRetry? = nil
    ) -> SiteRetry? {
        var obstacle: ImportError?
        var isUnfinished = false
        do throws(ImportError) {
            _ = try sight?.site.get()
            let isServing = facts.now.site != nil
            let leftOut = try isOrdered && isServing ? publishFolder(directory) : serveFolder(directory, isOrdered)
            isUnfinished = leftOut.isUnfinished
        } catch .stopped {
            return nil
        } catch {
            refuse(error)
            obstacle = error
        }
        // What an earlier release lacked is still missing after a trial that failed.
        guard isUnfinished || facts.now.site == nil || (obstacle != nil && earlier != nil) else { return nil }
        var seen = sight ?? look(at: directory)
        seen.room = Directory.freeBytes(in: holder.store.path) ?? 0
        return SiteRetry(after: obstacle, seeing: seen, earlier: earlier, at: MonotonicClock.now())
    }

    private var isWanted: @Sendable () -> Bool { { [self] in !inbox.withLock { $0.isEnding } } }

    // MARK: - While nobody has published

    /// Serves what is in the folder, on this node.
    private func serveFolder(_ directory: String, _ isOrdered: Bool) throws(ImportError) -> LeftOut {
        let listed = facts.now.node?.site.allReleases.map(\.edition.release) ?? listedBefore
        var ready: SiteHolder.Ready?
        let publication = try holder.store.importAndActivate(
            directory, keepingPrevious: Self.keptReleases, and: listed, while: isWanted
        ) { manifest throws(StoreError) in ready = try holder.makeReady(manifest) }
        tell(of: publication.leftOut, publication.warnings, in: directory)
        var isServed = false
        do throws(StoreError) {
            if let ready { isServed = try holder.serveOwn(ready, leftOut: publication.leftOut) }
        } catch {
            throw .store(error)
        }
        cluster.offer(publication.manifest)
        if isServed {
            let files = PlainNumbers.count(publication.manifest.files.count, "file")
            logger.notice("serving release \(publication.release.short): \(files) (\(publication.changes))")
        }
        if isOrdered, !PackagedSite.isAll(of: publication.manifest) {
            cluster.publish(publication.manifest, origin: PublishOrigin.of(directory))
        }
        return publication.leftOut
    }

    // MARK: - When a person asks for it

    /// Publishes what has changed in the folder since it was last published or read.
    private func publishFolder(_ directory: String) throws(ImportError) -> LeftOut {
        let imported = try holder.store.importAndKeep(directory, while: isWanted)
        let id = imported.manifest.id
        holder.hold(id)
        tell(of: imported.leftOut, imported.warnings, in: directory)
        holder.note(imported.leftOut, of: id)
        let known = facts.now.node?.site
        let current = facts.now.site.flatMap { ReleaseID($0.release) }
        if id == current || id == known?.folder || PackagedSite.isAll(of: imported.manifest) {
            facts.update { $0.siteWarning = nil }
            if id == current { cluster.noteFolder(id) }
            let hint = "To publish it all the same, run `bramble publish`"
            logger.notice("nothing has changed in \(directory) since it was last published. \(hint)")
            return imported.leftOut
        }
        if let objection = cluster.folderObjection(to: imported.manifest) {
            let advice = objection.replacing("use --force", with: "run `bramble publish --force`")
            let problem = "\(directory) isn't published: \(advice)"
            logger.error("\(problem)")
            facts.update { $0.siteWarning = problem }
            return imported.leftOut
        }
        facts.update { $0.siteWarning = nil }
        cluster.noteFolder(id)
        cluster.publish(imported.manifest, origin: PublishOrigin.of(directory))
        return imported.leftOut
    }

    // MARK: - What people are told

    private func tell(of leftOut: LeftOut, _ warnings: [ImportWarning], in directory: String) {
        for (list, level) in [(leftOut.faults, Logger.Level.warning), (leftOut.others, .notice)] {
            for file in list.files { logger.log(level: level, "left out of the site: \(directory)/\(file)") }
            let more = list.count - list.files.count
            if more > 0 { logger.log(level: level, "left out of the site: \(more) more, for similar reasons") }
        }
        for warning in warnings { logger.warning("\(warning)") }
    }

    /// A directory that cannot become a release leaves the release before it in service, if there is one.
    private func refuse(_ error: ImportError) {
        let isServing = facts.now.site != nil
        var problem = error.text(isServing: isServing)
        if case .store(.noSpace) = error, let advice = holder.adviceOnRoom() { problem += " " + advice }
        guard isServing || facts.now.siteProblem != problem else { return }
        logger.error("\(problem)")
        if isServing {
            facts.update { $0.siteWarning = problem }
        } else {
            holder.lack(problem)
        }
    }
}
