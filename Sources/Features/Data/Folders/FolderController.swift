internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import Membership
internal import NodeCore
internal import Releases
internal import ReverseProxy
internal import Settings
internal import Wire

/// Keeps one folder on this node: it looks at etcd and all copies, and executes the steps of `FolderMachine`.
struct FolderController {
    private let app: String
    private let services: DataServices
    private let volume: FolderVolume
    private var machine = FolderMachine(interval: .zero)
    private var maxBytes: UInt64 = 0
    private var cache: VolumeCache
    /// Why the last step has failed.
    private var problem: String?
    private var backoff = Backoff(from: .seconds(1), to: .seconds(30))
    private var retryAt = Instant.zero
    /// Each failed transfer wears the card. They count for one source.
    private var fetching = (
        source: NodeID?.none, backoff: Backoff(from: .seconds(1), to: .seconds(600)), retryAt: Instant.zero
    )

    /// Whether the helper has been told that the app follows.
    private var follows = false
    /// Since when no node is known to run the app.
    private var ownerlessSince: Instant?

    private static let pollInterval = (usual: Duration.seconds(2), moving: Duration.milliseconds(150))
    /// Longer than a takeover. After that, requests no longer wait.
    private static let maxMove = Duration.seconds(45)
    /// How long the other nodes need to hold back requests, and how long those in flight may take.
    private static let drainTime = (min: Duration.milliseconds(500), max: Duration.seconds(3))

    private var context: any FeatureContext { services.context }
    private var state: FolderState { services.state.value.folders[app] ?? FolderState() }

    init(_ app: String, services: DataServices) {
        (self.app, self.services, volume) = (app, services, FolderVolume(app: app))
        cache = VolumeCache(volume)
    }

    /// Runs until the task is cancelled. The app runs on then, for as long as the fence allows.
    func run() async {
        await withDiscardingTaskGroup { [services, app] group in
            // In a task of its own, so that no step delays it.
            group.addTask {
                while await sleepUnlessCancelled(.seconds(1)) {
                    if let lease = services.state.value.folders[app]?.lease {
                        await services.leases(of: app)?.renew(lease)
                    }
                }
            }
            var controller = self
            while await sleepUnlessCancelled(.milliseconds(20)) {
                if await !controller.round() { await controller.pause() }
            }
        }
        update { $0 = FolderState(role: $0.role.map { _ in .standby }, follows: $0.follows) }
        let volumes = FolderVolume.stored
        services.state.update { ($0.volumes, $0.problems["folder \(app)"]) = (volumes, nil) }
    }

    private func update(_ change: (inout FolderState) -> Void) {
        let role = state.role
        services.state.update { change(&$0.folders[app, default: FolderState()]) }
        if state.role != role { context.apps.recheck(app) }
    }

    /// Waits until the next round. Others are asked seldom, but what this node knows is checked often.
    private func pause() async {
        func membership() -> [Bool] {
            context.node.view.node.map { [isLeaving($0)] + $0.members.map(\.state.isPresent) } ?? []
        }
        let (before, around, start) = (state, membership(), MonotonicClock.now())
        let isMoving =
            before.role == .moving || before.view?.owner?.isLeaving == true && before.own?.isLeaving == false
            || before.isMovable && before.view?.shouldLeave == true
        while await sleepUnlessCancelled(Self.pollInterval.moving), !isMoving, state == before,
            membership() == around,
            start.duration(to: MonotonicClock.now()) < Self.pollInterval.usual
        {}
    }

    private func isLeaving(_ node: NodeSnapshot) -> Bool {
        node.isDraining || services.state.value.departure != nil
            || node.records[.drain(ofApp: app, on: node.session.node)]?.isDrained == true
    }

    /// Returns whether it has executed a step.
    private mutating func round() async -> Bool {
        guard let node = context.node.view.node, !state.isReplacing,
            let settings = context.node.view.configuration.apps.first(where: { $0.name == app })?.folder
        else { return false }
        (machine.interval, maxBytes) = (settings.interval, UInt64(settings.maxBytes))
        guard let view = await look(from: node) else { return false }
        let now = MonotonicClock.now()
        let step =
            now < retryAt ? nil : machine.nextStep(in: view, at: now, time: WallClock.uncheckedMilliseconds / 1000)
        do throws(DataFailure) {
            if !follows, now >= retryAt, view.keys?.lease != nil || node.records.folderNames.contains(app) {
                if state.role == nil { await drain() }
                // Without it, this node's copy gets no requests either.
                publish(view, at: now)
                try await volume.call("follow")
                follows = true
                update { $0.follows = true }
            }
            if step == nil, now >= retryAt, view.own.live == nil { problem = nil }
            publish(view, at: now)
            guard let step, !state.isReplacing else { return false }
            return try await execute(step, in: view, node)
        } catch {
            guard !Task.isCancelled else { return false }
            if problem != error.description {
                context.logger.error("the folder of \(app) has a problem: \(error)")
            }
            (problem, retryAt) = (error.description, MonotonicClock.now().advanced(by: backoff.next()))
            return false
        }
    }

    /// The order matters: this node's copy, then etcd, then the other copies.
    private mutating func look(from node: NodeSnapshot) async -> FolderView? {
        let (id, placement) = (node.session.node, services.state.value.lastCluster?.placement ?? Placement())
        let (hasEngines, needsVolume) = (
            services.state.value.hasEngines, placement.copies.contains(id) || hasChosenFolder
        )
        // The lease is still renewed after a failure.
        guard
            var own = hasEngines
                ? await cache.copy(maxBytes: maxBytes, needsVolume: needsVolume, changes: state.changes)
                : FolderCopy()
        else { return nil }
        let program = ProgramDirectory(
            app, in: context.node.view.configuration.node.dataDirectory, store: context.sites.store)
        (own.program, own.isRunning, own.isLeaving) = (program.current?.description, volume.isOpen, isLeaving(node))
        own.problem = own.problem ?? problem ?? (own.freeBytes == nil ? cache.roomProblem : nil)
        if hasEngines { update { $0.own = own } }
        services.state.update { $0.problems["folder \(app)"] = own.problem ?? cache.roomProblem }

        var view = FolderView(
            node: id, keys: try? await services.leases(of: app)?.read(), placed: placement.preferredOwners(of: app))
        // Before the answers, which may take a while.
        if let keys = view.keys {
            update { $0.lease = keys.lease?.node == id && own.freeBytes != nil ? keys.lease : nil }
        }
        let request = GetFolderCopy(app: app)
        let responses = await context.peers.broadcast(request, timeout: .seconds(2)) {
            $0.state.isPresent && $0.id != id
        }
        for response in responses {
            view.copies[response.member.id] = response.reply.flatMap(GetFolderCopy.output(of:))
        }
        view.copies[id] = own
        view.hasSilentNode = view.copies.count <= responses.count
        view.hasAbsentNode = node.knownMembers.contains { !$0.state.isPresent }
        view.exists = node.records.folderNames.contains(app) || !node.hasCurrentSettings || node.hasUnsyncedPeers
        return view
    }

    /// A node without a copy needs a volume, too, if its own state folder is to count.
    private var hasChosenFolder: Bool {
        guard let view = state.view else { return false }
        return view.keys?.record.choice == "\(view.node)" || state.election == .impossible && view.own.hasLocal
    }

    private mutating func publish(_ view: FolderView, at now: Instant) {
        let election = machine.election(in: view, at: now)
        let isRunning = view.own.isRunning || view.owner?.isRunning == true
        ownerlessSince = isRunning ? nil : ownerlessSince ?? now
        let isBlocked = view.keys == nil || [.ambiguous, .outdated, .impossible].contains(election)
        let isMoving = !isBlocked && ownerlessSince.map { $0.duration(to: now) < Self.maxMove } == true
        update { state in
            (state.view, state.election) = (view, election)
            guard let role = state.role, !state.isReplacing else { return }
            state.role = view.own.isRunning ? role.isOwner ? role : .owner(since: now) : isMoving ? .moving : .standby
        }
    }

    /// Returns false if etcd or another node has kept it from doing so. The next view shows why.
    private mutating func execute(_ step: FolderMachine.Step, in view: FolderView, _ node: NodeSnapshot)
        async throws(DataFailure) -> Bool
    {
        guard let keys = view.keys, let leases = services.leases(of: app) else { return false }
        let time = WallClock.uncheckedMilliseconds / 1000
        do throws(DataFailure) {
            switch step {
            case .acquire(let record):
                guard (try? await leases.acquire(for: view.node, record, after: keys)) == true else { return false }
                report(record.loss == keys.record.loss ? nil : record.loss, after: keys.record.owner, node)
                return true
            case .record(let record): return (try? await leases.write(record, after: keys)) == true
            case .release: return await release(keys.lease)
            case .start:
                guard let lease = keys.lease, await leases.renew(lease) else { return false }
                try await volume.call("start")
                return true
            case .open(let epoch, .snapshot(let base)): try await volume.call("open", epoch, base, maxBytes)
            case .open(let epoch, let source):
                try await volume.call("open", epoch, source == .local ? "local" : "empty", maxBytes)
            case .snapshot(let previous):
                try await volume.call("snapshot", view.own.nextSnapshot(at: time), previous)
                if case let names = context.node.records.folderNames, !names.contains(app) {
                    await context.node.setValue((names + [app]).sorted(), at: DataPlan.foldersKey)
                }
            case .seal:
                if state.role?.isOwner == true { await drain() }
                try await volume.call("seal", view.own.nextSnapshot(at: time, isFinal: true))
            case .fetch(let snapshot, let parent, let source):
                guard try await fetch(snapshot, parent: parent, from: source) else { return false }
            case .keep(let snapshot, let base): try await volume.call("keep", snapshot, base)
            case .drop(let snapshot, let forRoom):
                cache.invalidate()
                return (try? await volume.call("drop", snapshot, forRoom ? "wait" : nil)) != nil
            }
        } catch {
            cache.invalidate()
            // Another node may be able to go on.
            if case .open = step { await release(keys.lease) }
            if step == .seal, !volume.isOpen { await release(state.lease) }
            throw DataFailure("The folder of \(app) can't be \(step.participle): \(error.reason).")
        }
        problem = nil
        cache.invalidate()
        backoff.reset()
        return true
    }

    private mutating func fetch(_ snapshot: SnapshotID, parent: SnapshotID?, from source: NodeID)
        async throws(DataFailure) -> Bool
    {
        if source != fetching.source {
            (fetching.source, fetching.retryAt) = (source, .zero)
            fetching.backoff.reset()
        }
        guard MonotonicClock.now() >= fetching.retryAt else { return false }
        do throws(DataFailure) {
            try await services.streams.copy(
                .snapshot(app, snapshot, parent: parent), from: source, to: volume.command("receive", snapshot, parent))
        } catch {
            let delay = fetching.backoff.next()
            fetching.retryAt = MonotonicClock.now().advanced(by: delay)
            // A source that has just died is no problem of this node.
            guard error.isFromSource, delay < .seconds(30) else { throw error }
            return false
        }
        fetching.source = nil
        return true
    }

    @discardableResult
    private func release(_ lease: FolderKeys.Lease?) async -> Bool {
        update { $0.lease = nil }
        guard let lease else { return false }
        return (try? await services.leases(of: app)?.release(lease)) != nil
    }

    private func drain() async {
        update { $0.role = .moving }
        await Self.waitForRequests(to: app, context)
    }

    /// Waits until no node sends requests to this node's copy, which has just been reported as moving.
    static func waitForRequests(to app: String, _ context: any FeatureContext) async {
        let (registry, deadline) = (context.apps.registry, MonotonicClock.now().advanced(by: drainTime.max))
        _ = await sleepUnlessCancelled(drainTime.min)
        while registry.inFlightCount(of: app) + registry.inboundTunnelCount(of: app) > 0,
            MonotonicClock.now() < deadline,
            await sleepUnlessCancelled(.milliseconds(50))
        {}
    }

    private func report(_ loss: FolderRecord.Loss?, after previous: String?, _ node: NodeSnapshot) {
        if let loss {
            context.events.record(
                .app, "\(app) has moved to \(node.name(of: node.session.node)). \(loss.text(node))", level: .warning)
        } else if let previous = previous.flatMap({ NodeID($0) }), previous != node.session.node {
            context.events.record(
                .app,
                "\(app) has moved from \(node.name(of: previous)) to \(node.name(of: node.session.node)), with all its data.",
                level: .info)
        }
    }
}

extension FolderMachine.Step {
    fileprivate var participle: String {
        switch self {
        case .open, .start: "opened"
        case .fetch: "copied"
        default: "saved"
        }
    }
}
