internal import Alerting
internal import ClusterState
internal import ControlAPI
internal import Deploying
internal import FeatureKit
internal import JobCoordination
internal import LinuxPlatform
internal import NodeCore
internal import Settings
internal import Updates
internal import Wire

/// Updates of the cards' system: the owner's commands and the reports. `RolloutDriver` does the work, on every node.
final class UpdateJob: Job {
    /// Why a command changed nothing, in full sentences.
    struct Failure: Error, Hashable, CustomStringConvertible {
        let description: String
    }

    /// A `start` whose bundle this node has yet to get and check.
    private struct Order: Equatable {
        let id = UInt64.random(in: 1 ... .max)
        let request: UpdateRequest
        var progress = BundleProgress()
        /// Why it has failed, and the plan at that time. A later plan takes its place in the status.
        var failure: String?
        var plan: UInt64?
    }

    /// The key of the ID of a failed plan that the owner has taken note of.
    private static let dismissedKey = "update dismissed"
    /// How long a reply to `start` waits for the bundle.
    private static let replyDelay = Duration.seconds(2)

    private let context: JobContext
    private let homes: UpdateHomes
    private let driver: RolloutDriver
    private let order = LatestValue<Order?>(nil)

    init(_ context: JobContext) {
        (self.context, homes) = (context, UpdateHomes(context))
        driver = RolloutDriver(context, helper: UpdateHelper(), homes: homes)
    }

    func stateKeys(in configuration: Configuration) -> [String] { homes.stateKeys + [Self.dismissedKey] }

    func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await self.driver.run() }
            await order.run(forEach: { $0?.failure == nil ? $0?.id : nil }) { await self.executeOrder($0) }
        }
    }

    /// Describes the rollout; nil until the node thread has started.
    func summary(_ snapshot: DaemonState.Snapshot) -> RolloutSummary? { driver.view(snapshot).map(RolloutSummary.init) }

    /// Starts a rollout of a bundle that this node has.
    func start(_ checked: CheckedBundle, allowsDowntime: Bool, retries: Bool, isUnattended: Bool = false)
        async throws(Failure)
    {
        let bundle = SystemVersion(checked.version).flatMap {
            UpdateBundle(version: $0, compatible: checked.compatible, digest: checked.digest, size: checked.size)
        }
        guard let bundle else { throw Failure(description: "The bundle's version isn't valid. Nothing has changed.") }
        try await command { (commands) throws(UpdateRefusal) in
            let changes = try commands.update(
                to: bundle, id: .random(in: 1 ... .max), allowsDowntime: allowsDowntime, retries: retries)
            return isUnattended ? changes.unattended : changes
        }
    }

    // MARK: - Requests

    var handlers: [OperationHandler] { [OperationHandler(UpdateRequest.self) { await self.respond(to: $0) }] }

    private func respond(to request: UpdateRequest) async -> ControlReply {
        do throws(Failure) {
            switch request.action {
            case .local:
                let configuration = context.daemonState.snapshot.configuration
                let addresses = configuration.http.addresses.map(\.description)
                return .update(UpdateReply(webAddresses: addresses, httpsPort: configuration.https.port))
            case .status: break
            case .start: try await place(Order(request: request))
            case .cancel: try await cancel()
            case .proceed: try await command { (commands) throws(UpdateRefusal) in try commands.allowDowntime() }
            case .rollback:
                let closed = request.force == true ? nil : context.siteMonitor.currentClosedReleases().first
                try await command { (commands) throws(UpdateRefusal) in
                    try commands.rollback(
                        id: .random(in: 1 ... .max), allowsDowntime: request.allowsDowntime == true,
                        closedPages: closed?.note)
                }
                order.publish(nil)
            }
        } catch {
            return .failure(error.description)
        }
        return .update(UpdateReply(status: status(context.daemonState.snapshot) ?? UpdateStatus(.idle)))
    }

    /// Hands an order to `executeOrder`, and waits a moment, so that a quick refusal is the reply.
    private func place(_ new: Order) async throws(Failure) {
        order.update { if $0 == nil || $0?.failure != nil { $0 = new } }
        guard order.value?.id == new.id else {
            throw Failure(description: "This node is getting a bundle already. Wait, or run `bramble update cancel`.")
        }
        let deadline = ContinuousClock.now + Self.replyDelay
        while let current = order.value, current.id == new.id, ContinuousClock.now < deadline {
            if let failure = current.failure {
                order.update { if $0?.id == new.id { $0 = nil } }
                throw Failure(description: failure)
            }
            guard await sleepUnlessCancelled(.milliseconds(50)) else { return }
        }
    }

    private func executeOrder(_ id: UInt64) async {
        guard let request = order.value?.request, let bundles = context.daemonState.bundles else { return }
        let progress: BundleProgress.Handler = { [order] progress in
            order.update { if $0?.id == id { $0?.progress = progress } }
        }
        do {
            let bundle =
                if let digest = request.digest {
                    try await bundles.checked(digest, progress: progress)
                } else if let url = request.url {
                    try await bundles.download(url, progress: progress)
                } else {
                    try await bundles.downloadLatest(retries: request.retries == true, progress: progress)
                }
            try Task.checkCancellation()
            try await start(bundle, allowsDowntime: request.allowsDowntime == true, retries: request.retries == true)
            order.update { if $0?.id == id { $0 = nil } }
        } catch {
            let plan = summary(context.daemonState.snapshot)?.plan?.id
            order.update {
                guard $0?.id == id else { return }
                $0?.failure = "\(error)"
                $0?.plan = plan
            }
        }
    }

    /// Stops the download, or else the rollout, or else ends the warning about a failed one.
    private func cancel() async throws(Failure) {
        let (report, pending) = (report(context.daemonState.snapshot), order.value)
        order.publish(nil)
        if let report, let pending, isShown(pending, beside: report) { return }
        guard let report, report.summary.state == .failed, !report.isDismissed, let plan = report.summary.plan else {
            return try await command { (commands) throws(UpdateRefusal) in try commands.cancel() }
        }
        guard await context.records.setState(Array("\(plan.id)".utf8), for: Self.dismissedKey) else {
            throw Self.notStored
        }
    }

    private static let notStored = Failure(
        description: "This node couldn't store the request. Try again, or use another node.")

    /// Writes the records of a command, and returns when this node's status shows them.
    private func command(_ make: (UpdateCommands) throws(UpdateRefusal) -> RecordChanges) async throws(Failure) {
        guard await context.daemonState.node(once: { $0.siteAccess != .awaitingPeers }) != nil,
            let view = driver.view(context.daemonState.snapshot)
        else { throw Failure(description: "This node is still starting. Try again in a moment.") }
        let changes: RecordChanges
        do throws(UpdateRefusal) {
            changes = try make(UpdateCommands(view))
        } catch {
            let advice =
                switch error {
                case .blocked: " To try it again, add --retry."
                case .closedPages: " To roll back anyway, run the command with --force."
                default: ""
                }
            throw Failure(description: TerminalText.escape(error.description) + advice)
        }
        let appliedAt = LatestValue<Instant?>(nil)
        let isStored = await context.records.update(
            {
                changes.apply(to: &$0)
                appliedAt.publish(MonotonicClock.now())
            },
            until: { _ in appliedAt.value.map { $0 <= context.daemonState.snapshot.nodeUpdatedAt } ?? false })
        guard isStored else { throw Self.notStored }
    }

    // MARK: - Reports

    func addStatus(_ view: NodeView, at now: Instant, to report: inout StatusReport) {
        let snapshot = context.daemonState.snapshot
        guard let update = self.report(snapshot), update.hasCards else { return }
        report.update = status(of: update, snapshot)
    }

    func writeMetrics(_ view: NodeView, at now: Instant, to page: inout MetricsPage) {
        let snapshot = context.daemonState.snapshot
        if let report = report(snapshot), report.hasCards { report.writeMetrics(to: &page) }
    }

    func conditions(_ view: NodeView, at now: Instant) -> [Condition] {
        let snapshot = context.daemonState.snapshot
        let slots = driver.slots.value.problem.flatMap {
            snapshot.node?.condition(
                .updateSlots, "This node can't be updated, because its card's slots can't be read: \($0)")
        }
        return [slots].compactMap { $0 } + (report(snapshot)?.conditions ?? [])
    }

    private func report(_ snapshot: DaemonState.Snapshot) -> UpdateReport? {
        guard let node = snapshot.node, let summary = summary(snapshot) else { return nil }
        let isDismissed = summary.plan.map { node.records.jobState(Self.dismissedKey) == Array("\($0.id)".utf8) }
        return UpdateReport(summary: summary, node: node.session.node, isDismissed: isDismissed == true)
    }

    private func status(_ snapshot: DaemonState.Snapshot) -> UpdateStatus? {
        report(snapshot).map { status(of: $0, snapshot) }
    }

    /// Returns the status of the rollout, or of this node's order if that is newer.
    private func status(of report: UpdateReport, _ snapshot: DaemonState.Snapshot) -> UpdateStatus {
        var status = report.status
        let feed = UpdateFeedReport(snapshot)
        (status.available, status.feedProblem) = (feed?.available?.version, feed?.problem)
        guard let order = order.value, isShown(order, beside: report) else { return status }
        (status.version, status.isRollback, status.message) = (nil, false, order.failure)
        status.state = order.failure == nil ? .downloading : .failed
        if order.failure == nil {
            status.download = UpdateStatus.Download(bytes: order.progress.bytes, total: order.progress.total)
        }
        return status
    }

    private func isShown(_ order: Order, beside report: UpdateReport) -> Bool {
        order.failure == nil || order.plan == report.summary.plan?.id && !report.status.state.isActive
    }
}

extension DaemonState {
    /// The job that updates the cards; nil until the jobs are created.
    var updates: UpdateJob? { snapshot.jobs.lazy.compactMap { $0 as? UpdateJob }.first }
}
