internal import Alerting
internal import ControlAPI
internal import Dashboard
internal import FeatureKit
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
    private let context: any FeatureContext
    private let recorder: CardStateRecorder
    private let queue = AsyncStream.makeStream(of: Work.self)
    /// The reply to `progress` for the file that was last applied.
    private let progress = Mutex<(id: String, result: Result<RestoreReport, RestoreFailure>)?>(nil)

    /// How long an answer waits for a command that has stopped reading.
    private static let replyTimeout = Duration.seconds(10)

    init(_ context: any FeatureContext, recorder: CardStateRecorder) {
        (self.context, self.recorder, stage) = (context, recorder, RestoreStage(context))
    }

    func takeOver(_ channel: UnixChannel, firstLine: String) -> Bool {
        guard let upload = try? JSONCoding.decode(RestoreUpload.self, from: firstLine.utf8) else { return false }
        queue.continuation.yield(.upload(upload, channel))
        return true
    }

    func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await self.stage.run() }
            group.addTask { await AppStateInstaller(context: self.context, recorder: self.recorder).run() }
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
    var routes: [Route] { [RestoreRoutes.upload(to: stage)] + RestoreRoutes.steps }

    func addStatus(_ snapshot: NodeView, at now: Instant, to report: inout StatusReport) {
        report[.restore] = snapshot.node.flatMap(RestoreReporting.status)
    }

    func conditions(_ snapshot: NodeView, at now: Instant) -> [Condition] {
        snapshot.node.flatMap(RestoreReporting.status).map(RestoreReporting.conditions) ?? []
    }

    private func execute(_ request: RestoreRequest) async throws(RestoreFailure) -> RestoreRequest.Output {
        let options = request.options ?? RestoreOptions()
        switch request.action {
        case .preview:
            let file = try stage.file(request.id)
            let builder = RestorePreviewBuilder(plan: try await plan(file, options))
            return .init(restore: RestoreReport(preview: builder.preview(id: file.id)))
        case .apply:
            let plan = try await plan(try stage.file(request.id), options)
            let id = try stage.file(request.id, reserving: true).id
            progress.withLock { $0 = (id, .success(RestoreReport(step: "starting"))) }
            queue.continuation.yield(.apply(plan, id: id))
            return .init()
        case .progress:
            guard let (id, result) = progress.withLock({ $0 }), id == request.id else {
                throw RestoreFailure(
                    message: "This node has restarted, so the restore may be incomplete. Run it again.")
            }
            return .init(restore: try result.get())
        case .discard:
            try await stage.discard(request.id)
            return .init(reply: .success("Nothing was changed."))
        case .status: return .init(restore: try await followUp().report)
        case .confirm: return .init(reply: .success(try await followUp().confirm(keepingAdded: options.keepAdded)))
        case .cancel: return .init(reply: .success(try await followUp().cancel()))
        case .assign: return .init(reply: .success(try await followUp().assign(options.nodes ?? [:])))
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
                let id = try await stage.stage(input, key: upload.key, isFromDashboard: false)
                reply = RestoreRequest.reply(.init(restore: RestoreReport(id: id)))
            } catch {
                reply = .failure("\(error)")
            }
            // The descriptor must stay open until here.
            _ = consume file
        } else {
            return
        }
        try? channel.send(line: reply.line, until: MonotonicClock.now().advanced(by: Self.replyTimeout))
    }

    private func apply(_ plan: RestorePlan, id: String) async {
        var executor = RestoreExecutor(plan, context: context, recorder: recorder) { step in
            self.progress.withLock { $0 = (id, .success(RestoreReport(step: step))) }
        }
        let result: Result<RestoreReport, RestoreFailure>
        do throws(RestoreFailure) {
            result = .success(RestoreReport(result: try await executor.run()))
            context.logger.notice("a backup was restored")
            context.events.record(.backup, "A backup was restored.", level: .info)
        } catch {
            result = .failure(error)
            context.logger.error("a restore has failed: \(TerminalText.escape(error.description))")
            context.events.record(.backup, "A restore has failed. \(error)", level: .warning)
        }
        // After a failure the file stays, for another attempt.
        await stage.release(discarding: (try? result.get()) != nil)
        progress.withLock { $0 = (id, result) }
    }

    private func plan(_ file: RestoreStage.File, _ options: RestoreOptions) async throws(RestoreFailure) -> RestorePlan
    {
        let node = try await currentNode()
        let settings = await context.settings.state
        let stored = try? await BlockingThread.run(name: "bramble-restore", keepsCapabilities: true) {
            try context.sites.store.releases
        }
        return try RestorePlan(
            file.cluster, options: options, isFromDashboard: file.isFromDashboard, node: node, file: settings.file,
            store: settings.store, stored: stored ?? [], restoring: context.restoring)
    }

    private func followUp() async throws(RestoreFailure) -> RestoreFollowUp {
        RestoreFollowUp(context: context, node: try await currentNode())
    }

    /// A node that is behind would take a running cluster for a blank one.
    private func currentNode() async throws(RestoreFailure) -> NodeSnapshot {
        let node = await context.changes.node {
            ($0.hasCurrentSettings || [.settingsDamaged, .recordsLost].contains($0.siteAccess)) && !$0.hasUnsyncedPeers
        }
        if let node { return node }
        throw RestoreFailure(
            .refused, "This node doesn't have the state of the other nodes yet. `bramble status` says more.")
    }
}
