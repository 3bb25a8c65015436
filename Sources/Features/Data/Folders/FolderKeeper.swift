internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import Membership
internal import NodeCore
internal import ReverseProxy
internal import Settings
internal import Wire

/// Keeps one folder on this node: it looks at etcd and all copies, and executes the steps of `FolderMachine`.
struct FolderKeeper {
    private let app: String
    private let services: DataServices
    private let volume: FolderVolume
    private var machine = FolderMachine(interval: .zero, maxBytes: 0)
    /// The helper's last listing, and the count of changes that it includes; nil after a change.
    private var listing: (copy: FolderCopy, changes: Int)?
    /// The size that the volume was last asked for, and when to ask again if that has failed.
    private var reserved: (bytes: UInt64, retry: Instant?)?
    private var problems: (room: String?, step: String?)
    private var backoff = Backoff(from: .seconds(1), to: .seconds(30))
    private var retryAt = Instant.zero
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
            var keeper = self
            while await sleepUnlessCancelled(.milliseconds(20)) {
                if await !keeper.round() { await keeper.pause() }
            }
        }
        update { $0 = FolderState(role: $0.role.map { _ in .standby }) }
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
        func surroundings() -> [Bool] {
            context.node.view.node.map { [isLeaving($0)] + $0.members.map(\.state.isPresent) } ?? []
        }
        let (before, around, start) = (state, surroundings(), MonotonicClock.now())
        let isMoving =
            before.role == .moving || before.view?.owner?.isLeaving == true && before.own?.isLeaving == false
            || before.isMovable && before.view?.shouldLeave == true
        while await sleepUnlessCancelled(Self.pollInterval.moving), !isMoving, state == before,
            surroundings() == around,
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
        (machine.interval, machine.maxBytes) = (settings.interval, UInt64(settings.maxBytes))
        let view = await look(from: node)
        let now = MonotonicClock.now()
        let step =
            now < retryAt ? nil : machine.nextStep(in: view, at: now, time: WallClock.uncheckedMilliseconds / 1000)
        do throws(DataFailure) {
            if state.role == nil, view.keys?.lease != nil || node.records.folderNames.contains(app) {
                await drain()
                do throws(DataFailure) { try await volume.call("follow") } catch {
                    update { $0.role = nil }
                    throw error
                }
            }
            if step == nil, now >= retryAt, view.own.live == nil { problems.step = nil }
            publish(view, at: now)
            guard let step, !state.isReplacing else { return false }
            return try await execute(step, in: view, node)
        } catch {
            guard !Task.isCancelled else { return false }
            if problems.step != error.description {
                context.logger.error("the folder of \(app) has a problem: \(error)")
            }
            (problems.step, retryAt) = (error.description, MonotonicClock.now().advanced(by: backoff.next()))
            return false
        }
    }

    /// The order matters: this node's copy, then etcd, then the other copies.
    private mutating func look(from node: NodeSnapshot) async -> FolderView {
        let (id, placement) = (node.session.node, services.state.value.lastCluster?.placement ?? Placement())
        var own = await list(isPlaced: placement.copies.contains(id))
        (own.hasProgram, own.isRunning, own.isLeaving) = (volume.hasProgram, volume.isOpen, isLeaving(node))
        own.problem = own.problem ?? problems.step ?? (own.freeBytes == nil ? problems.room : nil)
        if services.state.value.hasEngines { update { $0.own = own } }
        services.state.update { $0.problems["folder \(app)"] = own.problem ?? problems.room }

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

    private mutating func list(isPlaced: Bool) async -> FolderCopy {
        guard services.state.value.hasEngines else { return FolderCopy() }
        let (changes, now) = (state.changes, MonotonicClock.now())
        // A node without a copy needs a volume if its own state folder is chosen.
        let needsVolume =
            isPlaced || listing?.copy.freeBytes != nil
            || state.view?.election(isPatient: false) == .impossible && listing?.copy.hasLocal == true
            || state.view.map { $0.keys?.record.choice == "\($0.node)" } == true
        if needsVolume, reserved?.bytes != machine.maxBytes || reserved?.retry.map({ now >= $0 }) == true {
            (reserved, listing, problems.room) = ((machine.maxBytes, nil), nil, nil)
            do throws(DataFailure) { try await volume.call("reserve", machine.maxBytes) } catch {
                reserved?.retry = now.advanced(by: .seconds(15))
                problems.room = "The folder of \(app) can't be kept: \(error.reason)."
            }
        }
        if let listing, listing.changes == changes { return listing.copy }
        do throws(DataFailure) {
            let copy = try await volume.list()
            listing = (copy, changes)
            return copy
        } catch {
            reserved = reserved.map { ($0.bytes, $0.retry ?? now.advanced(by: .seconds(15))) }
            listing = (FolderCopy(problem: "The folder of \(app) can't be read: \(error.reason)."), changes)
            return listing?.copy ?? FolderCopy()
        }
    }

    private mutating func publish(_ view: FolderView, at now: Instant) {
        let election = machine.election(in: view, at: now)
        let isRunning = view.own.isRunning || view.owner?.isRunning == true
        ownerlessSince = isRunning ? nil : ownerlessSince ?? now
        let isHopeless = view.keys == nil || [.ambiguous, .outdated, .impossible].contains(election)
        let isMoving = !isHopeless && ownerlessSince.map { $0.duration(to: now) < Self.maxMove } == true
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
            case .open(let epoch, .snapshot(let base)): try await volume.call("open", epoch, base, machine.maxBytes)
            case .open(let epoch, let source):
                try await volume.call("open", epoch, source == .local ? "local" : "empty", machine.maxBytes)
            case .snapshot(let previous):
                try await volume.call("snapshot", view.own.nextSnapshot(at: time), previous)
                if case let names = context.node.records.folderNames, !names.contains(app) {
                    await context.node.setValue((names + [app]).sorted(), at: DataPlan.foldersKey)
                }
            case .seal:
                if state.role?.isOwner == true { await drain() }
                try await volume.call("seal", view.own.nextSnapshot(at: time, isFinal: true))
            case .fetch(let snapshot, let parent, let source):
                let request = DataStream.Request.snapshot(app, snapshot, parent: parent)
                try await services.streams.copy(request, from: source, to: volume.command("receive", snapshot))
            case .keep(let snapshot, let base): try await volume.call("keep", snapshot, base)
            case .drop(let snapshot, let forRoom):
                listing = nil
                return (try? await volume.call("drop", snapshot, forRoom ? "wait" : nil)) != nil
            }
        } catch {
            listing = nil
            guard !error.isFromSource else {
                retryAt = MonotonicClock.now().advanced(by: .seconds(1))
                return false
            }
            // Another node may be able to go on.
            if case .open = step { await release(keys.lease) }
            if step == .seal, !volume.isOpen { await release(state.lease) }
            throw DataFailure("The folder of \(app) can't be \(step.participle): \(error.reason).")
        }
        (listing, problems.step) = (nil, nil)
        backoff.reset()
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
            context.events.record(.app, "\(app) has moved here. \(loss.text(node))", level: .warning)
        } else if let previous = previous.flatMap({ NodeID($0) }), previous != node.session.node {
            context.events.record(
                .app, "\(app) has moved here from \(node.name(of: previous)), with all its data.", level: .info)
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
