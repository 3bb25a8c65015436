internal import Alerting
internal import Backups
internal import ClusterState
internal import ControlAPI
internal import Deploying
internal import Exchange
internal import FeatureKit
internal import JobCoordination
internal import LinuxPlatform
internal import NodeCore
internal import Settings
internal import Wire

/// `[backup]`: the worker schedules the nightly backup, and the node that reaches the destination makes it.
final class NightlyJob: Job {
    private let context: JobContext
    private let runner: NightlyRunner
    private let catalog: NightlyCatalog

    init(_ context: JobContext) {
        (self.context, runner) = (context, NightlyRunner(context))
        catalog = NightlyCatalog(daemonState: context.daemonState)
    }

    var subscriptions: [SettingsSubscription] {
        [SettingsSubscription(to: \.backup.destination) { if $0 == .off { self.runner.cancel() } }]
    }

    func isEnabled(in configuration: Configuration) -> Bool { configuration.backup.destination != .off }

    func stateKeys(in configuration: Configuration) -> [String] {
        isEnabled(in: configuration) ? [NightlyState.key, NightlyState.requestKey] : []
    }

    func work() async {
        var scheduler = NightlyScheduler(context)
        await scheduler.run()
    }

    func run() async {
        context.daemonState.exchange.value?.streams.setHandler(for: NightlyCatalog.service) { [catalog] request, send in
            try await catalog.respond(to: request, send: send)
        }
        await runner.run()
    }

    var handlers: [OperationHandler] { [OperationHandler(NightlyRequest.self) { await self.respond(to: $0) }] }

    private func respond(to request: NightlyRequest) async -> ControlReply {
        let settings = context.daemonState.snapshot.configuration.backup
        let place = request.place ?? settings.place ?? .stick
        var reply = ControlReply.success()
        do throws(BackupError) {
            switch request.action {
            case .now: reply.nightly = NightlyReply(attempt: try await requestBackup())
            case .list: reply.nightly = NightlyReply(listing: try await catalog.list(place))
            case .stage: return try await NightlyStager(daemonState: context.daemonState).stage(request, at: place)
            case .listLocal: reply.nightly = try await catalog.listLocal(place)
            case .start:
                guard place == settings.place else {
                    throw .failed("The nodes have different settings under [backup].")
                }
                try context.backups.checkReadiness()
                reply.nightly = NightlyReply(running: runner.start(request.run ?? 0))
            case .result: reply.nightly = runner.result(of: request.run ?? 0)
            }
        } catch {
            return .failure(error.description)
        }
        return reply
    }

    func addStatus(_ view: NodeView, at now: Instant, to report: inout StatusReport) {
        let snapshot = context.daemonState.snapshot
        report.backup = self.report(snapshot)?.status
    }

    func writeMetrics(_ view: NodeView, at now: Instant, to page: inout MetricsPage) {
        let snapshot = context.daemonState.snapshot
        guard let state = report(snapshot)?.state else { return }
        page.addGauge("bramble_backup_failures", "Nightly backups that have failed in a row.", Double(state.failures))
        page.addGauge(
            "bramble_backup_last_good_timestamp_seconds", "When the last good backup began; 0 if that isn't known.",
            Double(state.lastGood?.time ?? 0))
        page.addGauge(
            "bramble_backup_last_good_bytes", "The size of the last good backup.", Double(state.lastGood?.bytes ?? 0))
    }

    func conditions(_ view: NodeView, at now: Instant) -> [Condition] {
        let snapshot = context.daemonState.snapshot
        return report(snapshot)?.conditions ?? []
    }

    private func report(_ snapshot: DaemonState.Snapshot) -> NightlyReport? {
        guard isEnabled(in: snapshot.configuration), let node = snapshot.node else { return nil }
        return NightlyReport(
            settings: snapshot.configuration.backup, state: NightlyState(node.records.jobState(NightlyState.key)),
            isKeySaved: StoredRecoveryKey(node.settings.values).isSaved,
            now: WallClock.unixMilliseconds.map { UInt64(clamping: $0 / 1000) })
    }

    /// Stores the request as a shared state, so that it survives a takeover. Returns the attempt to wait for.
    private func requestBackup() async throws(BackupError) -> UInt64 {
        guard let report = report(context.daemonState.snapshot) else {
            let held = context.daemonState.snapshot.node.flatMap { HeldSettings($0.settings) }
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
        guard await context.records.setState(Array("\(attempt)".utf8), for: NightlyState.requestKey) else {
            throw .failed("This node couldn't store the request. Try again, or use another node.")
        }
        return attempt
    }
}
