internal import Alerting
internal import ControlAPI
internal import FeatureKit
internal import HomeLink
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Releases
internal import Settings
internal import Synchronization
internal import Wire

/// Executes `bramble restore` on the node that gets the file, and installs apps' state on every node.
final class RestoreJob: Job {
    private enum Work: Sendable {
        case upload(RestoreUpload, UnixChannel)
        case apply(RestorePlan, id: String)
    }

    let stage: RestoreStage
    private let context: JobContext
    private let queue = AsyncStream.makeStream(of: Work.self)
    /// The reply to `progress` for the file that was last applied.
    private let progress = Mutex<(id: String, reply: ControlReply)?>(nil)

    /// How long an answer waits for a command that has stopped reading.
    private static let replyTimeout = Duration.seconds(10)

    init(_ context: JobContext) { (self.context, stage) = (context, RestoreStage(context)) }

    /// Takes over a connection to the publish socket that has sent a file. Doesn't block.
    func receive(_ upload: RestoreUpload, on channel: UnixChannel) {
        queue.continuation.yield(.upload(upload, channel))
    }

    func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await self.stage.run() }
            group.addTask { await AppStateInstaller(context: self.context).run() }
            for await work in queue.stream {
                group.addTask {
                    switch work {
                    case .upload(let upload, let channel): await self.stageFile(upload, on: channel)
                    case .apply(let plan, let id): await self.apply(plan, id: id)
                    }
                }
            }
        }
    }

    var handlers: [OperationHandler] { [OperationHandler(RestoreRequest.self) { try await self.execute($0) }] }

    func addStatus(_ snapshot: NodeView, at now: Instant, to report: inout StatusReport) {
        report.restore = snapshot.node.flatMap(RestoreReporting.status)
    }

    func conditions(_ snapshot: NodeView, at now: Instant) -> [Condition] {
        snapshot.node.flatMap(RestoreReporting.status).map(RestoreReporting.conditions) ?? []
    }

    private func execute(_ request: RestoreRequest) async throws(RestoreFailure) -> ControlReply {
        let options = request.options ?? RestoreOptions()
        switch request.action {
        case .preview:
            let file = try stage.file(request.id)
            let builder = RestorePreviewBuilder(plan: try await plan(file, options))
            return Self.reply(RestoreReport(preview: builder.preview(id: file.id)))
        case .apply:
            let plan = try await plan(try stage.file(request.id), options)
            let id = try stage.file(request.id, reserving: true).id
            progress.withLock { $0 = (id, Self.reply(RestoreReport(step: "starting"))) }
            queue.continuation.yield(.apply(plan, id: id))
            return .success()
        case .progress:
            guard let (id, reply) = progress.withLock({ $0 }), id == request.id else {
                throw RestoreFailure(
                    message: "This node has restarted, so the restore may be incomplete. Run it again.")
            }
            return reply
        case .discard:
            try await stage.discard(request.id)
            return .success("Nothing was changed.")
        case .status: return Self.reply(try await followUp().report)
        case .confirm: return .success(try await followUp().confirm(keepingAdded: options.keepAdded))
        case .cancel: return .success(try await followUp().cancel())
        case .assign: return .success(try await followUp().assign(options.nodes ?? [:]))
        }
    }

    private func stageFile(_ upload: RestoreUpload, on channel: UnixChannel) async {
        defer { channel.close() }
        let reply: ControlReply
        if let refusal = Permission.restores.refusal(ofUser: channel.peerUserID) {
            reply = .failure(refusal)
        } else if let file = channel.takeFile() {
            do throws(RestoreFailure) {
                let input = RestoreInput(descriptor: file.rawValue) { channel.isOpen }
                reply = Self.reply(
                    RestoreReport(id: try await stage.stage(input, key: upload.key, isFromDashboard: false)))
            } catch {
                reply = .failure("\(error)")
            }
            // The descriptor must stay open until here.
            _ = consume file
        } else {
            return
        }
        try? channel.send(line: reply.lineOrError, until: MonotonicClock.now().advanced(by: Self.replyTimeout))
    }

    private func apply(_ plan: RestorePlan, id: String) async {
        var executor = RestoreExecutor(plan, context: context) { step in
            self.progress.withLock { $0 = (id, Self.reply(RestoreReport(step: step))) }
        }
        let reply: ControlReply
        do throws(RestoreFailure) {
            reply = Self.reply(RestoreReport(result: try await executor.run()))
            context.logger.notice("a backup was restored")
            context.daemonState.events.record(.backup, "A backup was restored.")
        } catch {
            reply = .failure("\(error)")
            context.logger.error("a restore has failed: \(TerminalText.escape(error.description))")
            context.daemonState.events.record(.backup, "A restore has failed. \(error)", level: .warning)
        }
        // After a failure the file stays, for another attempt.
        await stage.release(discarding: reply.ok)
        progress.withLock { $0 = (id, reply) }
    }

    private func plan(_ file: RestoreStage.File, _ options: RestoreOptions) async throws(RestoreFailure) -> RestorePlan
    {
        let node = try await currentNode()
        let settings = await context.settings.state
        let stored = try? await DiskThreads.run { [context] () throws(StoreError) in
            try context.releaseManager.store.releases
        }
        return try RestorePlan(
            file.cluster, options: options, isFromDashboard: file.isFromDashboard, node: node, file: settings.file,
            store: settings.store, stored: stored ?? [])
    }

    private func followUp() async throws(RestoreFailure) -> RestoreFollowUp {
        RestoreFollowUp(context: context, node: try await currentNode())
    }

    /// A node that is behind would take a running cluster for a blank one.
    private func currentNode() async throws(RestoreFailure) -> NodeSnapshot {
        let node = await context.daemonState.node {
            ($0.hasCurrentSettings || [.settingsDamaged, .recordsLost].contains($0.siteAccess)) && !$0.hasUnsyncedPeers
        }
        if let node { return node }
        throw RestoreFailure(
            .refused, "This node doesn't have the state of the other nodes yet. `bramble status` says more.")
    }

    private static func reply(_ report: RestoreReport) -> ControlReply {
        var reply = ControlReply.success()
        reply.restore = report
        return reply
    }
}

extension DaemonState {
    /// The job that restores; nil until the jobs are created.
    var restore: RestoreJob? { snapshot.jobs.lazy.compactMap { $0 as? RestoreJob }.first }
}
