internal import Balancing
internal import Releases
internal import Synchronization
internal import WebServer
internal import Wire

/// What is known of the programs of apps that were published: `ProgramDeployer` changes one after the other.
extension AppHealthMonitor {
    /// This node runs these programs.
    func reportPrograms(_ programs: [ProgramReport]) {
        state.withLock { $0.programs[node] = programs }
        mailbox.post(.programReports(programs))
    }

    /// How it stands with an app whose program is to become this release.
    func updateInputs(of app: String, desired: ReleaseID?) -> RollingUpdate.Inputs {
        let hasQueuedRequests =
            apps.statuses.contains { $0.route.name == app && $0.queueLength > 0 }
            && !remoteUpstreams(of: app).contains { $0.problem == nil }
        return state.withLock { state in
            let others = state.programs.filter { $0.key != node }.values.joined().filter { $0.app == app }
            let nodesAhead = state.programs.count { node, programs in
                guard node < self.node, let program = programs.first(where: { $0.app == app }) else { return false }
                let isDone = [program.release, program.failedRelease].contains(desired?.prefix)
                return program.release != 0 && !isDone
            }
            return RollingUpdate.Inputs(
                desired: desired, nodesAhead: nodesAhead,
                isRejectedElsewhere: others.contains { $0.failedRelease == desired?.prefix },
                requestsInFlight: apps.inFlightCount(of: app) + apps.inboundTunnelCount(of: app),
                hasQueuedRequests: hasQueuedRequests, healthySince: state.healthySince[app])
        }
    }

    /// The copies on the other nodes that are there.
    func remoteUpstreams(of app: String) -> [LoadBalancer.UpstreamState] {
        let all = apps.statuses.first { $0.route.name == app }?.upstreams.map(\.state) ?? []
        return all.filter { $0.node != node && $0.problem != .nodeUnreachable }
    }

    /// Whether another node runs this release.
    func isRunningElsewhere(_ release: ReleaseID, of app: String) -> Bool {
        state.withLock { state in
            state.programs.contains { node, programs in
                node != self.node && programs.contains { $0.app == app && $0.release == release.prefix }
            }
        }
    }

    /// Another program is about to answer: what was known of the one before says nothing of it.
    func resetHealthySince(of app: String) { state.withLock { $0.healthySince[app] = nil } }

    /// While an app gets another program, other nodes answer for it. If there is none, requests wait.
    func setUpdating(_ app: String, _ isUpdating: Bool) {
        state.withLock { state in
            if isUpdating { state.updating.insert(app) } else { state.updating.remove(app) }
            // The others must not have to wait for the end of the next check.
            if isUpdating { state.reports[app]?.isDraining = true }
        }
        apps.setUpdating(app, isUpdating)
        reportStatus()
        recheckContinuation.yield(app)
    }
}
