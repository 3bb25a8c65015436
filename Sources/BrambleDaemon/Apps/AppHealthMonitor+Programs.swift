internal import Balancing
internal import Releases
internal import Synchronization
internal import WebServer
internal import Wire

/// What is known of the programs of apps that were published: `ProgramKeeper` changes one after the other.
extension AppKeeper {
    /// This node runs these programs.
    func notePrograms(_ programs: [ProgramReport]) {
        state.withLock { $0.programs[node] = programs }
        mailbox.post(.programs(programs))
    }

    /// How it stands with an app whose program is to become this release.
    func view(of app: String, wanted: ReleaseID?) -> ProgramUpdate.View {
        let isAwaited =
            apps.standings.contains { $0.route.name == app && $0.waiting > 0 }
            && !otherCopies(of: app).contains { $0.problem == nil }
        return state.withLock { state in
            let others = state.programs.filter { $0.key != node }.values.joined().filter { $0.app == app }
            let ahead = state.programs.count { node, programs in
                guard node < self.node, let program = programs.first(where: { $0.app == app }) else { return false }
                let isDone = [program.release, program.refused].contains(wanted?.prefix)
                return program.release != 0 && !isDone
            }
            return ProgramUpdate.View(
                wanted: wanted, ahead: ahead, isRefusedElsewhere: others.contains { $0.refused == wanted?.prefix },
                load: apps.load(of: app) + apps.guests(of: app), isAwaited: isAwaited, wellSince: state.wellSince[app])
        }
    }

    /// The copies on the other nodes that are there.
    func otherCopies(of app: String) -> [AppCopies.Copy] {
        let all = apps.standings.first { $0.route.name == app }?.copies.map(\.copy) ?? []
        return all.filter { $0.node != node && $0.problem != .absent }
    }

    /// Whether another node runs this release.
    func isElsewhere(_ release: ReleaseID, of app: String) -> Bool {
        state.withLock { state in
            state.programs.contains { node, programs in
                node != self.node && programs.contains { $0.app == app && $0.release == release.prefix }
            }
        }
    }

    /// Another program is about to answer: what was known of the one before says nothing of it.
    func beginTrial(of app: String) { state.withLock { $0.wellSince[app] = nil } }

    /// While an app gets another program, other nodes answer for it. If there is none, requests wait.
    func setChanging(_ app: String, _ isChanging: Bool) {
        state.withLock { state in
            if isChanging { state.changing.insert(app) } else { state.changing.remove(app) }
            // The others must not have to wait for the end of the next check.
            if isChanging { state.reports[app]?.isResting = true }
        }
        apps.setChanging(app, isChanging)
        tell()
        doubt.yield(app)
    }
}
