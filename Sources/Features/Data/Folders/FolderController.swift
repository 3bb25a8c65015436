internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import Membership
internal import NodeCore
internal import Releases
internal import Settings
internal import Wire

/// Keeps one folder on this node: it looks at etcd and all copies, and passes the steps of `FolderMachine` to `FolderExecutor`.
struct FolderController {
    private let app: String
    private let services: DataServices
    private let volume: FolderVolume
    private var machine = FolderMachine(interval: .zero)
    private var executor: FolderExecutor
    private var cache: VolumeCache
    /// Why the last step has failed.
    private var problem: String?
    private var backoff = Backoff(from: .seconds(1), to: .seconds(30))
    private var retryAt = Instant.zero
    /// Whether the helper has been told that the app follows.
    private var follows = false

    private static let pollInterval = (usual: Duration.seconds(2), moving: Duration.milliseconds(150))

    private var context: any FeatureContext { services.context }
    private var state: FolderState { services.state.value.folders[app] ?? FolderState() }

    init(_ app: String, services: DataServices) {
        (self.app, self.services, volume) = (app, services, FolderVolume(app: app))
        (cache, executor) = (VolumeCache(volume), FolderExecutor(volume, services: services))
    }

    /// Runs until the task is cancelled. The app runs on then, for as long as the fence allows.
    func run() async {
        await withDiscardingTaskGroup { [services, app] group in
            // In a task of its own, so that no step delays it.
            group.addTask {
                while await sleepUnlessCancelled(.seconds(1)) {
                    if let lease = services.state.value.folders[app]?.lease {
                        await services.leases(of: app)?.renew(lease)
                    } else {
                        await Self.watchFence(of: app, services)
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

    /// Notes whether the fence has stopped the app on an owner that is out of reach.
    private static func watchFence(of app: String, _ services: DataServices) async {
        guard let view = services.state.value.folders[app]?.view, let lease = view.keys?.lease else { return }
        // The view is outdated while a step runs, such as a fetch from that owner.
        let isPresent = services.context.node.view.node?.members.contains { $0.id == lease.node && $0.state.isPresent }
        let isReachable = isPresent == true && view.copies[lease.node] != nil
        guard let isFenced = isReachable ? false : await services.leases(of: app)?.isFenced(lease) else { return }
        services.updateFolder(of: app) { $0.fenced = isFenced ? lease.epoch : nil }
    }

    private func update(_ change: (inout FolderState) -> Void) { services.updateFolder(of: app, change) }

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
        (machine.interval, executor.maxBytes) = (settings.interval, UInt64(settings.maxBytes))
        guard let view = await look(from: node) else { return false }
        let now = MonotonicClock.now()
        let step =
            now < retryAt ? nil : machine.nextStep(in: view, at: now, time: WallClock.uncheckedMilliseconds / 1000)
        do throws(DataFailure) {
            if !follows, now >= retryAt, view.keys?.lease != nil || node.records.folderNames.contains(app) {
                if state.role == nil { await executor.drain() }
                // Without it, this node's copy gets no requests either.
                publish(view, at: now)
                try await volume.call("follow")
                follows = true
                update { $0.follows = true }
            }
            if step == nil, now >= retryAt, view.own.live == nil { problem = nil }
            publish(view, at: now)
            guard let step, !state.isReplacing else { return false }
            let isDone = try await executor.execute(step, in: view, node)
            switch step {
            case .acquire, .record, .release, .start: break
            case .drop: cache.invalidate()
            case .open, .snapshot, .seal, .fetch, .keep:
                guard isDone else { break }
                // Only a write to the volume shows that it works again.
                problem = nil
                cache.invalidate()
                backoff.reset()
            }
            return isDone
        } catch {
            cache.invalidate()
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
                ? await cache.copy(maxBytes: executor.maxBytes, needsVolume: needsVolume, changes: state.changes)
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
        view.fenced = state.fenced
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
        let (election, role) = (machine.election(in: view, at: now), machine.role(after: state.role, in: view, at: now))
        update { state in
            (state.view, state.election) = (view, election)
            if state.role != nil, !state.isReplacing { state.role = role }
        }
    }
}
