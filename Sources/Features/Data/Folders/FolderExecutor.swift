internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import ReverseProxy
internal import Wire

/// Executes the steps of `FolderMachine` on etcd and on this node's volume.
struct FolderExecutor {
    /// The folder's size limit.
    var maxBytes: UInt64 = 0

    private let volume: FolderVolume
    private let services: DataServices
    /// Each failed transfer wears the card. They count for one source.
    private var fetching = (
        source: NodeID?.none, backoff: Backoff(from: .seconds(1), to: .seconds(600)), retryAt: Instant.zero
    )

    /// How long the other nodes need to hold back requests, and how long those in flight may take.
    private static let drainTime = (min: Duration.milliseconds(500), max: Duration.seconds(3))

    private var app: String { volume.app }
    private var context: any FeatureContext { services.context }
    private var state: FolderState { services.state.value.folders[app] ?? FolderState() }

    init(_ volume: FolderVolume, services: DataServices) { (self.volume, self.services) = (volume, services) }

    /// Returns false if etcd or another node has kept it from doing so. The next view shows why.
    mutating func execute(_ step: FolderMachine.Step, in view: FolderView, _ node: NodeSnapshot)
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
                // A snapshot that is being sent is busy. If snapshots pile up, the next one fails, and the owner is told.
                do throws(DataFailure) { try await volume.call("drop", snapshot, forRoom ? "wait" : nil) } catch {
                    context.logger.notice("a snapshot of \(app) can't be deleted yet: \(error.reason)")
                    return false
                }
            }
        } catch {
            // Another node may be able to go on.
            if case .open = step { await release(keys.lease) }
            if step == .seal, !volume.isOpen { await release(state.lease) }
            throw DataFailure("The folder of \(app) can't be \(step.participle): \(error.reason).")
        }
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
        services.updateFolder(of: app) { $0.lease = nil }
        guard let lease else { return false }
        return (try? await services.leases(of: app)?.release(lease)) != nil
    }

    /// Holds back new requests, and waits for those in flight.
    func drain() async {
        services.updateFolder(of: app) { $0.role = .moving }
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
