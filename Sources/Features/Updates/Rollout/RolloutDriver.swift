internal import ClusterState
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Updates
internal import VRRP
internal import Wire

/// Feeds `Rollout` with this node's view, and executes its actions. It sleeps until a shared record changes, unless an
/// update is under way.
actor RolloutDriver {
    /// What the root helper has last said.
    struct Slots: Equatable, Sendable {
        /// Nil if this node isn't a card, or if the helper has yet to answer.
        var system: SlotStatus?
        var trialEndsAt: Instant?
        /// Why the last `status` has failed.
        var problem: String?
    }

    private static let tickInterval = Duration.milliseconds(500)
    /// The interval while a plan waits for a member, whose return changes no record.
    private static let slowTickInterval = Duration.seconds(10)
    private static let sampleInterval = Duration.seconds(2)
    /// How often the slots are read during a trial, which a person may also confirm by hand.
    private static let trialPollInterval = Duration.seconds(60)
    /// How long peers and clients get to notice a drain, before an absence of requests ends it.
    private static let minDrainDuration = Duration.seconds(1)
    /// How long the daemon may live on after it has asked for a restart.
    private static let restartTimeout = Duration.seconds(300)

    let slots = LatestValue(Slots())
    private let context: any FeatureContext
    private let helper: UpdateHelper?
    private let homes: UpdateHomes
    private let bundles: BundleService
    private let task = LatestValue<RolloutTask?>(nil)
    private let probes = LatestValue([Probe]())
    private let percent = LatestValue(0)
    private let ticks = LatestValue<Duration?>(nil)
    private let wakeUps = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
    private var rollout = Rollout()
    private var nodeID: NodeID?
    private var events: UpdateEvents
    private var drainedSince: Instant?
    private var isUpdating = false
    /// The digest of the records in the last notification. The published snapshot can lag behind it.
    private let announcedDigest = LatestValue<UInt64?>(nil)

    init(_ context: any FeatureContext, helper: UpdateHelper?, homes: UpdateHomes, bundles: BundleService) {
        (self.context, self.helper, self.homes, self.bundles) = (context, helper, homes, bundles)
        events = UpdateEvents(recorder: context.events, logger: context.logger)
        guard helper != nil else { return }
        // A card may be in a trial. The node thread gets this message before it knows its interfaces.
        context.service.setDrained(true)
        drainedSince = MonotonicClock.now()
    }

    /// Returns what this node knows; nil until the node thread has started.
    nonisolated func view(_ snapshot: NodeView) -> RolloutView? {
        let slots = slots.value
        var view = RolloutView(
            snapshot, service: context.service, worker: context.changes.worker.jobWorker, system: slots.system)
        let reports = view.flatMap { homes.reports(in: $0.records) }
        view?.trialEndsAt = slots.trialEndsAt
        view?.percent = percent.value
        view?.homes = reports
        return view
    }

    /// Runs until the task is cancelled.
    func run() async {
        let (changes, wake) = (context.changes, wakeUps.continuation)
        await withDiscardingTaskGroup { [announcedDigest, ticks, probes] group in
            group.addTask {
                await changes.observeRecords {
                    announcedDigest.publish($0.digest)
                    wake.yield()
                }
            }
            group.addTask { await changes.observeWorker { wake.yield() } }
            group.addTask {
                await ticks.run(forEach: { $0 }) { interval in
                    while await sleepUnlessCancelled(interval) { wake.yield() }
                }
            }
            group.addTask { await probes.run(forAll: { $0 }) { await self.sample($0) } }
            if let helper {
                group.addTask { await self.watchSlots(helper) }
                group.addTask { await self.executeTasks(helper) }
            }
            for await _ in wakeUps.stream { step() }
        }
    }

    private func step() {
        let (snapshot, now) = (context.node.view, MonotonicClock.now())
        guard var view = view(snapshot) else { return ticks.publish(Self.tickInterval) }
        guard helper == nil || view.system != nil else { return waitForHelper(view, at: now) }
        if nodeID != view.node { (nodeID, rollout) = (view.node, Rollout()) }
        view.isDrainFinished = isDrainFinished(snapshot, at: now)

        let actions = rollout.step(view, at: now)
        if !actions.changes.isEmpty { context.changes.post { actions.changes.apply(to: &$0) } }
        if let report = actions.homeReport { homes.store(own: report) }
        let kept = Set([actions.keptBundle?.digest].compactMap { $0 })
        if view.isSynced || !kept.isEmpty { bundles.keep(kept) }
        setDrained(actions.isDrained, at: now)
        if isUpdating != actions.isUpdating { context.service.setUpdating(actions.isUpdating) }
        isUpdating = actions.isUpdating
        task.publish(actions.task)
        probes.publish(actions.probes)
        let summary = RolloutSummary(view)
        events.record(summary, on: view.node)

        // No notification comes when the peers have synced.
        let awaitsSync = !view.isSynced && summary.nodes.contains { $0.system != nil }
        let isPending = !actions.changes.isEmpty || actions.homeReport != nil || awaitsSync
        let isBusy = rollout.needsTicks || isPending || announcedDigest.value != view.records.digest
        let awaitsMember = summary.plan != nil && summary.nodes.contains { $0.step == .off || $0.step == .waiting }
        ticks.publish(isBusy ? Self.tickInterval : awaitsMember ? Self.slowTickInterval : nil)
    }

    /// Without its helper, a card only stays drained if its record says that it may be in a trial.
    private func waitForHelper(_ view: RolloutView, at now: Instant) {
        guard slots.value.problem != nil else { return }
        let step = RolloutSummary(view).nodes.first { $0.id == view.node }?.step
        setDrained([.restarting, .checking, .soaking, .reverting].contains(step), at: now)
    }

    private func setDrained(_ isDrained: Bool, at now: Instant) {
        guard isDrained != (drainedSince != nil) else { return }
        drainedSince = isDrained ? now : nil
        context.service.setDrained(isDrained)
    }

    private func isDrainFinished(_ snapshot: NodeView, at now: Instant) -> Bool {
        guard let drainedSince, drainedSince.duration(to: now) >= Self.minDrainDuration, let node = snapshot.node
        else { return false }
        return node.isDraining && !node.floatingAddresses.contains { $0.state == .active }
            && !context.service.hasOpenRequests
    }

    private func sample(_ probe: Probe) async {
        repeat {
            let finding = await NodeSampler(context).examine(probe)
            guard !Task.isCancelled else { return }
            rollout.report(finding, for: probe, at: MonotonicClock.now())
            step()
        } while await sleepUnlessCancelled(Self.sampleInterval)
    }

    // MARK: - The root helper

    private func watchSlots(_ helper: UpdateHelper) async {
        await readSlots(helper)
        step()
        while slots.value.system?.isTrial == true, await sleepUnlessCancelled(Self.trialPollInterval) {
            // A running task reads them when it ends, and an earlier answer must not replace that one.
            if task.value == nil { await readSlots(helper) }
            step()
        }
    }

    /// Asks for the status until the helper answers.
    private func readSlots(_ helper: UpdateHelper) async {
        var backoff = Backoff(from: .seconds(2), to: .seconds(300))
        while !Task.isCancelled {
            do throws(UpdateHelper.Failure) {
                let (system, timeLeft) = try await helper.status()
                return slots.publish(Slots(system: system, trialEndsAt: timeLeft.map(MonotonicClock.now().advanced)))
            } catch {
                guard !Task.isCancelled else { return }
                if slots.value.problem == nil { context.logger.warning("the card's slots can't be read: \(error)") }
                slots.update { $0.problem = error.description }
            }
            step()
            _ = await sleepUnlessCancelled(backoff.next())
        }
    }

    /// Executes one task at a time. Only a fetch is cancelled when it is no longer wanted: the helper would finish an
    /// installation anyway, and the slots are only known after that.
    private func executeTasks(_ helper: UpdateHelper) async {
        for await _ in task.values() {
            while let current = task.value, !Task.isCancelled {
                percent.publish(0)
                var isSuperseded = false
                let error: String?
                if case .fetch(let bundle) = current {
                    let result = await unlessSuperseded(current) { await self.fetch(bundle, helper) }
                    (isSuperseded, error) = (result == nil, result ?? nil)
                } else {
                    error = await execute(current, helper)
                    await readSlots(helper)
                }
                guard !Task.isCancelled else { return }
                if !isSuperseded, task.value == current {
                    if let error { context.logger.warning("a step of the update has failed: \(error)") }
                    rollout.taskEnded(current, error: error, at: MonotonicClock.now())
                }
                step()
            }
        }
    }

    /// Returns the result of `body`; nil if another task was wanted first.
    private func unlessSuperseded(_ current: RolloutTask, _ body: @escaping @Sendable () async -> String?) async
        -> String??
    {
        await withTaskGroup(of: String??.self) { [task] group in
            group.addTask { .some(await body()) }
            group.addTask {
                for await wanted in task.values() where wanted != current { break }
                return .none
            }
            defer { group.cancelAll() }
            return await group.next() ?? .none
        }
    }

    /// Gets and checks a bundle. Returns why that has failed.
    private func fetch(_ bundle: UpdateBundle, _ helper: UpdateHelper) async -> String? {
        do {
            try await bundles.fetch(bundle.digest) { [percent] progress in
                percent.publish(Int(100 * Double(min(progress.bytes, bundle.size)) / Double(max(bundle.size, 1))))
            }
            let info = try await helper.check(bundle.digest)
            return info.version == bundle.version.text ? nil : "The bundle doesn't have version \(bundle.version)."
        } catch {
            return "\(error)".asSentence
        }
    }

    /// Has the helper execute a task. Returns why that has failed.
    private func execute(_ task: RolloutTask, _ helper: UpdateHelper) async -> String? {
        do throws(UpdateHelper.Failure) {
            switch task {
            case .fetch: return nil
            case .confirm:
                try await helper.confirm()
                return nil
            case .install(let bundle):
                // A rollback must not count on the slot that is being overwritten.
                slots.update {
                    $0.system = $0.system.map { SlotStatus(version: $0.version, compatible: $0.compatible) }
                }
                try await helper.install(bundle.digest) { [percent] in percent.publish($0) }
                return nil
            case .restart: try await helper.tryOtherSlot()
            case .revert: try await helper.revert()
            }
        } catch {
            // The answer to a restart can get lost.
            guard !error.isReported, task == .restart || task == .revert else {
                return error.description.asSentence
            }
        }
        _ = await sleepUnlessCancelled(Self.restartTimeout)
        return "The machine didn't restart."
    }
}
