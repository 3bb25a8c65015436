internal import Balancing
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Releases
internal import ServiceLifecycle
internal import Settings
internal import Synchronization
internal import WebServer
internal import Wire

/// Looks at this node's copies of the apps again and again, and tells the web server and the other nodes how they are.
final class AppKeeper: Service {
    struct State {
        var apps: [Configuration.App] = []
        var checks: [String: AppCheck] = [:]
        var reports: [String: CopyReport] = [:]
        /// Those that have been well since the daemon's start.
        var known: Set<String> = []
        /// Those that people have taken out of service on this node.
        var drained: Set<String> = []
        var traffic = AppStatistics()
        /// Since when each has answered its check every time.
        var wellSince: [String: Instant] = [:]
        /// Which of them get another program just now, and which programs nodes run.
        var changing: Set<String> = []
        var programs: [NodeID: [ProgramReport]] = [:]
    }

    /// What the node thread has heard of another node's copies.
    private enum Word: Sendable {
        case reports([CopyReport], of: NodeID, at: SocketAddress)
        case gone(NodeID)
        case traffic([CopyTraffic], of: NodeID)
        case programs([ProgramReport], of: NodeID)
        /// People take an app on this node out of service, or put it back.
        case draining(String, Bool)
    }

    let apps: Apps
    let node: NodeID
    private let facts: Facts
    private let keeper: FileKeeper
    let mailbox: Mailbox
    private let logger: Logger
    let state = Mutex(State())
    private let doubts: AsyncStream<String>
    let doubt: AsyncStream<String>.Continuation
    private let words: AsyncStream<Word>
    private let word: AsyncStream<Word>.Continuation
    private let changes: AsyncStream<Void>
    private let change: AsyncStream<Void>.Continuation

    /// Between two looks at an app that is well, and at one that isn't: its visitors wait for it.
    private static let pause = (usual: Duration.seconds(1), impatient: Duration.milliseconds(250))

    /// `drained`: the apps that were out of service on this node when the daemon last ran.
    init(
        _ configuration: Configuration, node: NodeID, drained: Set<String>, keeper: FileKeeper, facts: Facts,
        mailbox: Mailbox, logger: Logger
    ) {
        let (doubts, doubt) = AsyncStream.makeStream(of: String.self, bufferingPolicy: .bufferingNewest(16))
        (words, word) = AsyncStream.makeStream(of: Word.self)
        (changes, change) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        let failures = FailureLog(logger)
        apps = Apps(own: node) {
            doubt.yield($0)
        } whenFailed: {
            failures.note($1, of: $0)
        }
        (self.doubts, self.facts, self.mailbox, self.logger) = (doubts, facts, mailbox, logger)
        (self.keeper, self.doubt, self.node) = (keeper, doubt, node)
        state.withLock { $0.drained = drained }
        follow(configuration)
    }

    /// There are these apps from now on, and no others.
    func follow(_ configuration: Configuration) {
        let wanted = configuration.apps
        apps.follow(wanted.map { AppRoute($0) })
        state.withLock { state in
            state.apps = wanted
            state.checks = [:]
            for app in wanted {
                state.checks[app.name] = AppCheck(
                    port: app.port, path: app.check, hosts: configuration.checkHosts(of: app),
                    isSecure: configuration.https.redirects)
            }
            state.reports = state.reports.filter { name, _ in wanted.contains { $0.name == name } }
        }
        change.yield()
    }

    /// Another node has these copies, and no others. Its exchange listens at `address`.
    ///
    /// For the node thread, which must not wait while an event loop chooses a copy: it is only noted here.
    func hear(_ reports: [CopyReport], of node: NodeID, at address: SocketAddress) {
        word.yield(.reports(reports, of: node, at: address))
    }

    /// Another node can't be reached any more.
    func forget(_ node: NodeID) { word.yield(.gone(node)) }

    /// The apps did this in the last hour for another node's visitors.
    func hear(_ traffic: [CopyTraffic], of node: NodeID) { word.yield(.traffic(traffic, of: node)) }

    /// Another node runs these programs.
    func hear(_ programs: [ProgramReport], of node: NodeID) { word.yield(.programs(programs, of: node)) }

    /// Takes an app on this node out of service, or puts it back.
    func setDraining(_ app: String, _ isDraining: Bool) { word.yield(.draining(app, isDraining)) }

    private func take(_ word: Word) {
        switch word {
        case .reports(let reports, let node, let address):
            apps.note(reports, of: node, at: address, MonotonicClock.now())
        case .gone(let node):
            apps.forget(node)
            state.withLock { $0.programs[node] = nil }
        case .programs(let programs, let node):
            state.withLock { $0.programs[node] = programs }
        case .traffic(let traffic, let node):
            state.withLock { $0.traffic.hear(traffic, from: node, at: MonotonicClock.now()) }
        case .draining(let app, let isDraining):
            let drained = state.withLock { state in
                if isDraining { state.drained.insert(app) } else { state.drained.remove(app) }
                return state.drained
            }
            keeper.keep(drainedApps: drained)
            doubt.yield(app)
        }
    }

    func run() async throws {
        let (doubts, words, changes) = (doubts, words, changes)
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                group.addTask { for await name in doubts { await self.look(at: name) } }
                group.addTask { for await word in words { self.take(word) } }
                var watch: Task<Void, Never>?
                for await _ in changes {
                    watch?.cancel()
                    watch = Task { await self.watch() }
                }
                watch?.cancel()
                group.cancelAll()
            }
        }
    }

    /// Each app has a task of its own: one that doesn't answer must not hold up the others.
    private func watch() async {
        let names = state.withLock { $0.apps.map(\.name) }
        tell()
        await withDiscardingTaskGroup { group in
            if !names.isEmpty { group.addTask { await self.keepStatistics() } }
            for name in names {
                group.addTask {
                    while !Task.isCancelled {
                        let isWell = await self.look(at: name)
                        try? await Task.sleep(for: isWell ? Self.pause.usual : Self.pause.impatient)
                    }
                }
            }
        }
    }

    private func keepStatistics() async {
        while !Task.isCancelled {
            let readings = apps.takeReadings()
            let (news, totals) = state.withLock {
                ($0.traffic.look(at: readings, MonotonicClock.now()), $0.traffic.totals)
            }
            if !news.isEmpty { mailbox.post(.traffic(news)) }
            facts.update { $0.apps.totals = totals }
            try? await Task.sleep(for: AppStatistics.pause)
        }
    }

    @discardableResult
    private func look(at name: String) async -> Bool {
        let (app, known) = state.withLock { ($0.apps.first { $0.name == name }, $0.checks[name]) }
        guard let app, var check = known else { return true }
        let began = MonotonicClock.now()
        let problem = await check.run()
        guard !Task.isCancelled else { return true }
        let isDrained = state.withLock { [check] state in
            if state.checks[name] == known { state.checks[name] = check }
            if problem != nil {
                state.wellSince[name] = nil
            } else if state.wellSince[name] == nil {
                state.wellSince[name] = began
            }
            return state.drained.contains(name) || state.changing.contains(name)
        }
        let report = CopyReport(
            app: name, problem: problem, isResting: isDrained || facts.now.node?.isDraining ?? false,
            load: UInt16(clamping: apps.load(of: name)))
        let before = state.withLock { state in
            defer { state.reports[name] = report }
            if problem == nil { state.known.insert(name) }
            return state.reports[name]
        }
        apps.note(report, since: began, at: MonotonicClock.now())
        if before?.problem != problem { log(report, app) }
        tell()
        return problem == nil
    }

    private func log(_ report: CopyReport, _ app: Configuration.App) {
        guard let problem = report.problem else {
            return logger.notice("the app \(app.name) answers on this node")
        }
        logger.warning("the app \(app.name) gets no requests on this node: \(problem.text(at: app.port))")
    }

    func tell() {
        let (reports, known) = state.withLock { state in
            (state.reports.values.sorted { $0.app < $1.app }, state.known)
        }
        mailbox.post(.apps(reports))
        let standings = apps.standings
        let programs = state.withLock(\.programs)
        let isLost = reports.contains { $0.problem != nil && known.contains($0.app) }
        let isNowhere = standings.contains { standing in
            !standing.copies.isEmpty && standing.copies.allSatisfy { $0.copy.problem != nil }
        }
        facts.update {
            ($0.apps.standings, $0.apps.programs) = (standings, programs)
            $0.lacksApp = isLost || isNowhere
        }
    }
}

extension AppRoute {
    /// What the settings say.
    init(_ app: Configuration.App) {
        self.init(
            name: app.name, path: app.path.isEmpty ? nil : app.path, hosts: Set(app.hosts.map(\.description)),
            port: app.port)
        (strips, balance, connectTimeout) = (app.strips, app.balance, app.connectTimeout)
        (queueTimeout, answerTimeout, silence) = (app.queueTimeout, app.answerTimeout, app.idleTimeout)
        (limit, backups, routes) = (app.limit ?? .max, app.backups, app.routes)
    }
}
