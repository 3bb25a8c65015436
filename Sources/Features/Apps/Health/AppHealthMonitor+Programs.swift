internal import AppData
internal import Balancing
internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Publishing
internal import Releases
internal import ReverseProxy
internal import Settings
internal import Synchronization

/// The state of published app programs across the cluster, which `ProgramDeployer` needs for a rolling update.
extension AppHealthMonitor {
    /// Records the programs that this node runs, and reports them to the other nodes.
    func reportPrograms(_ programs: [ProgramReport]) {
        state.withLock { $0.deployed = programs }
        sendPrograms()
    }

    /// Sends this node's programs and locks to the other nodes, if they have changed.
    func sendPrograms() {
        state.withLock { state in
            let reports = state.deployed.map { report in
                var lock = state.locks[report.app] ?? RestartLock(node: node)
                lock.observe(state.programs(of: report.app, except: node), at: MonotonicClock.now())
                state.locks[report.app] = lock
                return lock.annotate(report)
            }
            // Posting under the mutex keeps the reports of different threads in order.
            if state.programs.updateValue(reports, forKey: node) != reports { context.apps.report(programs: reports) }
        }
    }

    /// Requests or renews the app's `RestartLock`, and returns whether `owner` holds it.
    func acquireLock(of app: String, for owner: RestartLock.Owner) -> Bool {
        guard let members = context.node.view.node?.knownMembers else { return false }
        let present = Set(members.filter(\.state.isPresent).map(\.id))
        defer { sendPrograms() }
        return state.withLock { state in
            let now = MonotonicClock.now()
            let peers = state.lockPeers(of: app, except: node, at: now).filter { present.contains($0.key) }
            return state.locks[app, default: RestartLock(node: node)]
                .acquire(for: owner, peers: peers, peerCount: members.count - 1, at: now)
        }
    }

    /// Releases the app's `RestartLock`, if `owner` holds it or waits for it.
    func releaseLock(of app: String, for owner: RestartLock.Owner) {
        state.withLock { $0.locks[app]?.release(for: owner) }
        sendPrograms()
    }

    /// The number of requests that the local instance is handling, from all nodes.
    func requestsInFlight(of app: String) -> Int {
        registry.inFlightCount(of: app) + registry.inboundTunnelCount(of: app)
    }

    /// The current inputs for the rolling update of `app` to the `desired` release.
    func rollingUpdateInputs(of app: String, desired: ReleaseID?) -> RollingUpdate.Inputs {
        // The other nodes have queues for an app's only copy, too.
        let hasQueuedRequests =
            ownsFolder(of: app)
            || registry.statuses.contains { $0.route.name == app && $0.queueLength > 0 }
                && !remoteUpstreams(of: app).contains { $0.problem == nil }
        // A node that couldn't store the release won't take its turn.
        let skipped =
            context.node.view.node?.site.nodes.filter { desired.map($0.hasOnDisk) == false }.map(\.node) ?? []
        return state.withLock { state in
            let remotePrograms = state.programs(of: app, except: node).values
            let nodesAhead = state.programs.count { node, programs in
                guard node != self.node, let program = programs.first(where: { $0.app == app }) else { return false }
                guard node < self.node, !skipped.contains(node) else { return program.restart == .inProgress }
                let isDone = [program.release, program.failedRelease].contains(desired?.prefix)
                return program.release != 0 && !isDone || [.waiting, .inProgress].contains(program.restart)
            }
            return RollingUpdate.Inputs(
                desired: desired, nodesAhead: nodesAhead,
                isRejectedElsewhere: remotePrograms.contains { $0.failedRelease == desired?.prefix },
                requestsInFlight: requestsInFlight(of: app),
                hasQueuedRequests: hasQueuedRequests,
                isEnvironmentRejectedElsewhere: remotePrograms.contains { $0.restart == .failed },
                healthySince: state.healthySince[app])
        }
    }

    /// Whether this node runs an app whose folder follows it.
    private func ownsFolder(of app: String) -> Bool {
        state.withLock { $0.apps.first { $0.name == app } }.flatMap { data?.role(of: $0) }?.isOwner == true
    }

    /// Whether the node that runs an app whose folder follows it has yet to try new settings.
    func isOwnerRestarting(_ app: String) -> Bool {
        let owners = remoteUpstreams(of: app).filter { $0.problem != .standby }.map(\.node)
        let programs = state.withLock { $0.programs(of: app, except: node) }
        return owners.contains { [.waiting, .inProgress].contains(programs[$0]?.restart) }
    }

    /// The app's upstreams on the other reachable nodes.
    func remoteUpstreams(of app: String) -> [LoadBalancer.UpstreamState] {
        let upstreams = registry.statuses.first { $0.route.name == app }?.upstreams.map(\.state) ?? []
        return upstreams.filter { $0.node != node && $0.problem != .nodeUnreachable }
    }

    /// Whether another node runs this release.
    func isRunningElsewhere(_ release: ReleaseID, of app: String) -> Bool {
        state.withLock { state in
            state.programs.contains { node, programs in
                node != self.node && programs.contains { $0.app == app && $0.release == release.prefix }
            }
        }
    }

    /// Sets the port that the app's program was started with; nil if Bramble doesn't run it. Requests and checks go
    /// there, so a new `port` in the settings takes effect on each node when its program restarts.
    func setProgramPort(_ port: UInt16?, of app: String) {
        state.withLock { state in
            guard state.programPorts[app] != port else { return }
            state.programPorts[app] = port
            state.rebuildChecks()
            registry.setRoutes(state.apps.map { AppRoute($0) })
        }
    }

    /// Restarts the app's healthy period before a new program starts: earlier checks say nothing about that program.
    func resetHealthySince(of app: String) { state.withLock { $0.healthySince[app] = nil } }

    /// Drains the local instance while its program is replaced, or puts it back. Other nodes serve the app meanwhile;
    /// without any, requests are queued.
    func setUpdating(_ app: String, _ isUpdating: Bool) {
        guard isUpdating || !state.withLock({ $0.pausedApps.contains(app) }) else { return }
        let isOnlyCopy = ownsFolder(of: app)
        state.withLock { state in
            if isUpdating { state.updatingApps.insert(app) } else { state.updatingApps.remove(app) }
            // Report the drain now, so that the other nodes need not wait for the next health check.
            if isUpdating { state.reports[app]?.isDraining = true }
            if isUpdating, isOnlyCopy { state.reports[app]?.problem = .starting }
        }
        registry.setUpdating(app, isUpdating)
        reportStatus()
        context.apps.recheck(app)
    }
}
