internal import Alerting
internal import Backups
internal import ClusterState
internal import ControlAPI
internal import Dashboard
internal import Exchange
internal import FeatureKit
internal import JobCoordination
internal import LinuxPlatform
internal import NodeCore
internal import Settings
internal import Wire

/// `[backup]`: the worker schedules the nightly backup, and the node that reaches the destination makes it.
final class NightlyJob: Job {
    private let context: any FeatureContext
    private let creator: BackupCreator
    private let stager: NightlyStager
    private let runner: NightlyRunner
    private let catalog: NightlyCatalog

    init(_ context: any FeatureContext, creator: BackupCreator, stage: RestoreStage) {
        (self.context, self.creator, runner) = (context, creator, NightlyRunner(context, creator: creator))
        stager = NightlyStager(context: context, stage: stage)
        catalog = NightlyCatalog(context: context)
    }

    var subscriptions: [SettingsSubscription] {
        [SettingsSubscription(to: \.backup.destination) { if $0 == .off { self.runner.cancel() } }]
    }

    func isEnabled(in configuration: Configuration) -> Bool { configuration.backup.destination != .off }

    func stateKeys(in configuration: Configuration) -> [String] {
        isEnabled(in: configuration) ? [NightlyState.key, NightlyState.requestKey] : []
    }

    func alertSubjects(in configuration: Configuration) -> [ConditionDefinition.SubjectKind: [String]] {
        [.backup: isEnabled(in: configuration) ? [""] : []]
    }

    func work() async {
        var scheduler = NightlyScheduler(context)
        await scheduler.run()
    }

    func run() async {
        context.peers.streams?.setHandler(for: NightlyCatalog.service) { [catalog] request, send in
            try await catalog.respond(to: request, send: send)
        }
        await runner.run()
    }

    var handlers: [OperationHandler] { [OperationHandler(NightlyRequest.self) { try await self.respond(to: $0) }] }
    var routes: [Route] { NightlyRoutes.all }

    private func respond(to request: NightlyRequest) async throws(BackupError) -> NightlyRequest.Output {
        let settings = context.node.view.configuration.backup
        let place = request.place ?? settings.place ?? .stick
        var reply = NightlyRequest.Output()
        switch request.action {
        case .now: reply.nightly = NightlyReply(attempt: try await requestBackup())
        case .list: reply.nightly = NightlyReply(listing: try await catalog.list(place))
        case .stage: reply.restore = RestoreReport(id: try await stager.stage(request, at: place))
        case .listLocal: reply.nightly = try await catalog.listLocal(place)
        case .start:
            guard place == settings.place else {
                throw .failed("The nodes have different settings under [backup].")
            }
            try creator.checkReadiness()
            reply.nightly = NightlyReply(running: runner.start(request.run ?? 0))
        case .result: reply.nightly = runner.result(of: request.run ?? 0)
        }
        return reply
    }

    func addStatus(_ view: NodeView, at now: Instant, to report: inout StatusReport) {
        report[.backup] = self.report(view)?.status
    }

    func writeMetrics(_ view: NodeView, at now: Instant, to page: inout MetricsPage) {
        guard let state = report(view)?.state else { return }
        page.addGauge("bramble_backup_failures", "Nightly backups that have failed in a row.", Double(state.failures))
        page.addGauge(
            "bramble_backup_last_good_timestamp_seconds", "When the last good backup began; 0 if that isn't known.",
            Double(state.lastGood?.time ?? 0))
        page.addGauge(
            "bramble_backup_last_good_bytes", "The size of the last good backup.", Double(state.lastGood?.bytes ?? 0))
    }

    func conditions(_ view: NodeView, at now: Instant) -> [Condition] {
        report(view)?.conditions ?? []
    }

    private func report(_ view: NodeView) -> NightlyReport? {
        guard isEnabled(in: view.configuration), let node = view.node else { return nil }
        return NightlyReport(
            settings: view.configuration.backup, state: NightlyState(node.records.jobState(NightlyState.key)),
            isKeySaved: StoredRecoveryKey(node.settings.values).isSaved,
            now: WallClock.unixMilliseconds.map { UInt64(clamping: $0 / 1000) })
    }

    /// Stores the request as a shared state, so that it survives a takeover. Returns the attempt to wait for.
    private func requestBackup() async throws(BackupError) -> UInt64 {
        guard let report = report(context.node.view) else {
            let held = context.node.view.node.flatMap { HeldSettings($0.settings) }
            if held?.edits.contains(where: { $0.key.parts == ["backup", "to"] }) == true {
                throw .failed("After a restore, nightly backups wait until you run `sudo bramble restore confirm`.")
            }
            throw .failed(
                "There is no place for backups yet. Choose one, for example with "
                    + "`sudo bramble config set backup.to stick`.")
        }
        guard report.isKeySaved else { throw .failed(NightlyReport.keyAdvice) }
        // A backup that is running may lack the latest changes.
        let attempt = (report.state.running?.attempt ?? report.state.attempts) &+ 1
        guard await context.node.setState(Array("\(attempt)".utf8), for: NightlyState.requestKey) else {
            throw .failed("This node couldn't store the request. Try again, or use another node.")
        }
        return attempt
    }
}
