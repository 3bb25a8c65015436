internal import Alerting
internal import ControlAPI
internal import Dashboard
internal import FeatureKit
internal import JobCoordination
internal import LinuxPlatform
internal import NodeCore
internal import Settings
internal import Updates
internal import Wire

/// Updates of the cards' system: the owner's commands and the reports. `RolloutDriver` does the work, on every node.
final class UpdateJob: Job {
    /// A `start` whose bundle this node has yet to get and check.
    private struct Order: Equatable {
        let id = UInt64.random(in: 1 ... .max)
        let request: StartUpdate
        var progress = BundleProgress()
        /// Why it has failed, and the plan at that time. A later plan takes its place in the status.
        var failure: String?
        var plan: UInt64?
    }

    /// The key of the ID of a failed plan that the owner has taken note of.
    private static let dismissedKey = "update dismissed"
    /// How long a reply to `start` waits for the bundle.
    private static let replyDelay = Duration.seconds(2)

    private let context: any FeatureContext
    private let bundles: BundleService
    private let homes: UpdateHomes
    private let driver: RolloutDriver
    private let order = LatestValue<Order?>(nil)

    init(_ context: any FeatureContext, bundles: BundleService) {
        (self.context, self.bundles, homes) = (context, bundles, UpdateHomes(context))
        driver = RolloutDriver(context, helper: UpdateHelper(), homes: homes, bundles: bundles)
    }

    func stateKeys(in configuration: Configuration) -> [String] { homes.stateKeys + [Self.dismissedKey] }

    func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await self.driver.run() }
            await order.run(forEach: { $0?.failure == nil ? $0?.id : nil }) { await self.executeOrder($0) }
        }
    }

    /// Describes the rollout; nil until the node thread has started.
    private func summary(_ snapshot: NodeView) -> RolloutSummary? { driver.view(snapshot).map(RolloutSummary.init) }

    /// Starts a rollout of a bundle that this node has.
    func start(_ checked: CheckedBundle, allowsDowntime: Bool, retries: Bool, isUnattended: Bool = false)
        async throws(Refusal)
    {
        let bundle = SystemVersion(checked.version).flatMap {
            UpdateBundle(version: $0, compatible: checked.compatible, digest: checked.digest, size: checked.size)
        }
        guard let bundle else { throw Refusal("The bundle's version isn't valid. Nothing has changed.") }
        try await command { (commands) throws(UpdateRefusal) in
            let changes = try commands.update(
                to: bundle, id: .random(in: 1 ... .max), allowsDowntime: allowsDowntime, retries: retries)
            return isUnattended ? changes.unattended : changes
        }
    }

    // MARK: - Requests

    var handlers: [OperationHandler] {
        [
            handler(GetUpdateStatus.self) { _ in },
            handler(StartUpdate.self) { try await self.place(Order(request: $0)) },
            handler(CancelUpdate.self) { _ in try await self.cancel() },
            handler(ContinueUpdate.self) { _ in
                try await self.command { (commands) throws(UpdateRefusal) in try commands.allowDowntime() }
            },
            handler(RollBackUpdate.self) { try await self.rollBack($0) },
        ]
    }

    var routes: [Route] { [UpdateRoutes.start] }

    /// Returns a handler whose output is the status after `action`.
    private func handler<Request: UpdateOperation>(
        _ type: Request.Type, _ action: @escaping @Sendable (Request) async throws -> Void
    ) -> OperationHandler {
        OperationHandler(type) { [self] request in
            try await action(request)
            return status(context.node.view) ?? UpdateStatus(.idle)
        }
    }

    private func rollBack(_ request: RollBackUpdate) async throws(Refusal) {
        let closedPages = request.force == true ? nil : context.sites.closedPagesNote()
        try await command { (commands) throws(UpdateRefusal) in
            try commands.rollback(
                id: .random(in: 1 ... .max), allowsDowntime: request.allowsDowntime == true, closedPages: closedPages)
        }
        order.publish(nil)
    }

    /// Hands an order to `executeOrder`, and waits a moment, so that a quick refusal is the reply.
    private func place(_ new: Order) async throws(Refusal) {
        order.update { if $0 == nil || $0?.failure != nil { $0 = new } }
        guard order.value?.id == new.id else {
            throw Refusal("This node is getting a bundle already. Wait, or run `bramble update cancel`.")
        }
        let deadline = ContinuousClock.now + Self.replyDelay
        while let current = order.value, current.id == new.id, ContinuousClock.now < deadline {
            if let failure = current.failure {
                order.update { if $0?.id == new.id { $0 = nil } }
                throw Refusal(failure)
            }
            guard await sleepUnlessCancelled(.milliseconds(50)) else { return }
        }
    }

    private func executeOrder(_ id: UInt64) async {
        guard let request = order.value?.request else { return }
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
            let plan = summary(context.node.view)?.plan?.id
            order.update {
                guard $0?.id == id else { return }
                $0?.failure = "\(error)"
                $0?.plan = plan
            }
        }
    }

    /// Stops the download, or else the rollout, or else ends the warning about a failed one.
    private func cancel() async throws(Refusal) {
        let (report, pending) = (report(context.node.view), order.value)
        order.publish(nil)
        if let report, let pending, isShown(pending, beside: report) { return }
        guard let report, report.summary.state == .failed, !report.isDismissed, let plan = report.summary.plan else {
            return try await command { (commands) throws(UpdateRefusal) in try commands.cancel() }
        }
        guard await context.node.setState(Array("\(plan.id)".utf8), for: Self.dismissedKey) else {
            throw Self.notStored
        }
    }

    private static let notStored = Refusal("This node couldn't store the request. Try again, or use another node.")

    /// Writes the records of a command, and returns when this node's status shows them.
    private func command(_ make: (UpdateCommands) throws(UpdateRefusal) -> RecordChanges) async throws(Refusal) {
        guard await context.changes.node(once: { $0.siteAccess != .awaitingPeers }) != nil,
            let view = driver.view(context.node.view)
        else { throw Refusal("This node is still starting. Try again in a moment.") }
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
            throw Refusal(TerminalText.escape(error.description) + advice)
        }
        let appliedAt = LatestValue<Instant?>(nil)
        let isStored = await context.node.update(
            {
                changes.apply(to: &$0)
                appliedAt.publish(MonotonicClock.now())
            },
            until: { _ in appliedAt.value.map { $0 <= context.changes.publishedAt } ?? false })
        guard isStored else { throw Self.notStored }
    }

    // MARK: - Reports

    func addStatus(_ view: NodeView, at now: Instant, to report: inout StatusReport) {
        guard let update = self.report(view), update.hasCards else { return }
        report[.update] = status(of: update, view)
    }

    func writeMetrics(_ view: NodeView, at now: Instant, to page: inout MetricsPage) {
        if let report = report(view), report.hasCards { report.writeMetrics(to: &page) }
    }

    func conditions(_ view: NodeView, at now: Instant) -> [Condition] {
        let slots = driver.slots.value.problem.flatMap {
            view.node?.condition(
                .updateSlots, "This node can't be updated, because its card's slots can't be read: \($0)")
        }
        return [slots].compactMap { $0 } + (report(view)?.conditions ?? [])
    }

    func rollingRestart(_ view: NodeView) -> RollingRestart? {
        summary(view).map { RollingRestart(isRunning: $0.state == .running, busyNodes: Set($0.busyNodes.map(\.id))) }
    }

    private func report(_ snapshot: NodeView) -> UpdateReport? {
        guard let node = snapshot.node, let summary = summary(snapshot) else { return nil }
        let isDismissed = summary.plan.map { node.records.jobState(Self.dismissedKey) == Array("\($0.id)".utf8) }
        return UpdateReport(summary: summary, node: node.session.node, isDismissed: isDismissed == true)
    }

    private func status(_ snapshot: NodeView) -> UpdateStatus? {
        report(snapshot).map { status(of: $0, snapshot) }
    }

    /// Returns the status of the rollout, or of this node's order if that is newer.
    private func status(of report: UpdateReport, _ snapshot: NodeView) -> UpdateStatus {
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
