internal import Balancing
internal import Glibc
internal import LinuxPlatform
internal import Logging
internal import Publishing
internal import Releases
internal import Settings
internal import Synchronization
internal import WebServer
internal import Wire

/// Has the system run the programs that were published for apps: the same release on all nodes, brought in on one after the other.
final class ProgramKeeper: ThreadService {
    private struct State {
        /// What the cluster has, by app.
        var releases: [String: ReleaseID] = [:]
        /// The apps of which this node doesn't have the newest release yet: what runs goes on.
        var unsure: Set<String> = []
        var isKnown = false
        var apps: [Configuration.App] = []
        var isEnding = false
    }

    let threadName = "bramble-programs"
    private let apps: AppKeeper
    private let data: String
    private let store: ObjectStore
    private let mailbox: Mailbox
    private let logger: Logger
    private let state = Mutex(State())
    private let wakeUp: WakeUp

    /// Between two looks while something is under way, and between two words to the system that something else is to run.
    private static let pause = (look: Duration.milliseconds(250), reminder: Duration.seconds(1))

    init(
        _ configuration: Configuration, apps: AppKeeper, data: String, store: ObjectStore, mailbox: Mailbox,
        logger: Logger
    ) throws(SystemError) {
        (self.apps, self.data, self.store) = (apps, data, store)
        (self.mailbox, self.logger) = (mailbox, logger)
        wakeUp = try WakeUp()
        state.withLock { $0.apps = configuration.apps }
    }

    /// The cluster has these programs, and no others.
    func follow(_ programs: [HostedSite]) {
        change { state in
            (state.isKnown, state.releases, state.unsure) = (true, [:], [])
            for program in programs {
                guard let app = AppSite.app(of: program.host) else { continue }
                state.releases[app] = program.release?.edition.release
                if program.release == nil || program.isOld { state.unsure.insert(app) }
            }
        }
    }

    /// The settings have these apps from now on.
    func follow(_ apps: [Configuration.App]) { change { $0.apps = apps } }

    /// A node must not wait for a disk that doesn't answer any more.
    func run() async throws { try await runThread(waitingAtMost: .seconds(3)) }

    func end() { change { $0.isEnding = true } }

    private func change(_ body: (inout State) -> Void) {
        state.withLock { body(&$0) }
        wakeUp.signal()
    }

    private func folder(_ app: String) -> ProgramFolder { ProgramFolder(app, in: data, store: store) }

    func work() {
        var updates: [String: ProgramUpdate] = [:]
        // Releases that this node has taken back for all: nobody is to go back to them.
        var bad: [String: ReleaseID] = [:]
        var remindedAt = MonotonicClock.now()
        for app in ProgramFolder.apps(in: data) { updates[app] = ProgramUpdate(current: folder(app).proven) }
        tell(updates)
        while true {
            wakeUp.clear()
            let state = state.withLock { $0 }
            if state.isEnding { return }
            // Until the node knows what the cluster has, what ran before goes on.
            for app in Set(updates.keys).union(state.releases.keys) where state.isKnown && !state.unsure.contains(app) {
                var update = updates[app] ?? ProgramUpdate(current: nil)
                if let release = bring(app, &update, state) { bad[app] = release }
                updates[app] = update
                if let release = bad[app], state.releases[app] != release {
                    remove(release, of: app)
                    bad[app] = nil
                }
            }
            tell(updates)
            let unheard = updates.keys.filter { !folder($0).isHeard }
            if !unheard.isEmpty, MonotonicClock.now() >= remindedAt.advanced(by: Self.pause.reminder) {
                remindedAt = MonotonicClock.now()
                for app in unheard { folder(app).remind() }
            }
            for app in updates.keys where state.releases[app] == nil && !unheard.contains(app) {
                if let update = updates[app], update.current == nil, !update.isBusy { updates[app] = nil }
            }
            let isBusy = !unheard.isEmpty || updates.values.contains(where: \.isBusy)
            let end = isBusy ? MonotonicClock.now().advanced(by: Self.pause.look) : Instant(nanoseconds: .max)
            _ = wakeUp.wait(until: end)
        }
    }

    private func tell(_ updates: [String: ProgramUpdate]) {
        apps.notePrograms(
            updates.map { app, update in
                ProgramReport(app: app, release: update.current?.prefix ?? 0, refused: update.lastRefused?.prefix ?? 0)
            }.sorted { $0.app < $1.app })
    }

    /// Does what is next for an app's program, until there is nothing to do now.
    /// - Returns: a release that all nodes leave because of this one.
    private func bring(_ app: String, _ update: inout ProgramUpdate, _ state: State) -> ReleaseID? {
        let folder = folder(app)
        var bad: ReleaseID?
        // A program without a port can't be asked for anything.
        let settings = state.apps.first { $0.name == app }
        let wanted = settings == nil ? nil : state.releases[app]
        while true {
            var view = apps.view(of: app, wanted: wanted)
            view.isStarted = folder.isStarted
            if let settings {
                view.startTimeout = settings.startTimeout
                view.isStale = update.current.map { !folder.runs($0, Self.environment(settings)) } ?? false
            }
            guard let step = update.next(view, at: MonotonicClock.now()) else { return bad }
            do throws(ProgramFolder.Failure) {
                switch step {
                case .unpack(let release):
                    try folder.unpack(release)
                    update.unpacked(release, at: MonotonicClock.now())
                case .rest: apps.setChanging(app, true)
                case .start(let release):
                    if update.current == nil, !folder.isStarted, let port = settings?.port, isTaken(port) {
                        throw ProgramFolder.Failure(
                            description: "another program listens on port \(port). Stop it first")
                    }
                    try start(release, folder, settings)
                case .settle(let release):
                    apps.setChanging(app, false)
                    try folder.prove(release)
                    logger.notice("the program of \(app) is release \(release.short) on this node")
                case .goBack(let release, let before):
                    if release == wanted {
                        logger.error(
                            "release \(release.short) of \(app) doesn't answer on this node, so it's taken back")
                        bad = takeBack(release, of: app, to: before)
                    }
                    if let before { try start(before, folder, settings) } else { folder.clear() }
                    if before == nil { apps.setChanging(app, false) }
                case .clear:
                    folder.clear()
                    apps.setChanging(app, false)
                    logger.notice("the program of \(app) runs no more on this node")
                }
            } catch {
                logger.error("the program of \(app) can't be changed on this node: \(error)")
                guard let wanted, update.lastRefused != wanted, wanted != update.current else { return bad }
                update.refuse(wanted)
                apps.setChanging(app, false)
                // A full card says nothing about the release: the others may run it.
                if case .unpack = step, !error.isInRelease, !apps.otherCopies(of: app).isEmpty { continue }
                bad = takeBack(wanted, of: app, to: update.current)
            }
        }
    }

    private static func environment(_ settings: Configuration.App) -> [(String, String)] {
        [("PORT", "\(settings.port)"), ("APP", settings.name)] + (settings.memory.map { [("MEMORY", "\($0)")] } ?? [])
    }

    private func start(
        _ release: ReleaseID, _ folder: ProgramFolder, _ settings: Configuration.App?
    ) throws(ProgramFolder.Failure) {
        guard let settings else { return }
        apps.beginTrial(of: folder.app)
        try folder.start(release, environment: Self.environment(settings))
    }

    /// Whether a program listens there that isn't ours. One that was removed a moment ago may take a while to end.
    private func isTaken(_ port: UInt16) -> Bool {
        let end = MonotonicClock.now().advanced(by: .seconds(12))
        while AppCheck(port: port, path: "").wait() == nil {
            if MonotonicClock.now() >= end || state.withLock({ $0.isEnding }) { return true }
            usleep(250_000)
        }
        return false
    }

    /// Has all nodes leave a release that is no good here, unless it is good somewhere: then something is wrong with this node.
    /// - Returns: the release if they do.
    private func takeBack(_ release: ReleaseID, of app: String, to before: ReleaseID?) -> ReleaseID? {
        guard !apps.isElsewhere(release, of: app), let host = AppSite.host(of: app) else { return nil }
        mailbox.post(
            .site { site, now in
                guard let before else { return site.removeSite(of: host, at: now) ?? [] }
                return site.goBack(from: release, to: before, of: host, at: now)
            })
        return before == nil ? nil : release
    }

    private func remove(_ release: ReleaseID, of app: String) {
        guard let host = AppSite.host(of: app) else { return }
        mailbox.post(.site { $0.remove(release, of: host, at: $1) ?? [] })
    }
}
