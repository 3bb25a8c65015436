internal import Alerting
internal import Backups
internal import ClusterState
internal import NodeCore
internal import Settings

/// Reports what is left to do after a restore.
enum RestoreReporting {
    /// Returns the status; nil if nothing is left.
    static func status(_ node: NodeSnapshot) -> RestoreStatus? {
        let waiting = HeldSettings(node.settings).map(SettingsRestore.topics) ?? []
        let states = node.records.restoredStates.filter { !$0.isInstalled }
        guard !waiting.isEmpty || !states.isEmpty else { return nil }
        return RestoreStatus(waiting: waiting, appState: states.map(StateChooser(node).report))
    }

    /// Returns a condition for each thing that waits.
    static func conditions(_ status: RestoreStatus) -> [Condition] {
        let confirmation =
            "A restore waits for your confirmation of \(HumanFormat.list(status.waiting)). If this cluster replaces "
            + "the one in the backup, run `bramble restore confirm`. If it is a trial, or the present settings "
            + "should stay, run `bramble restore cancel`."
        return (status.waiting.isEmpty ? [] : [Condition(.restoreWaiting, message: confirmation)])
            + status.appState.map {
                Condition($0.problem == nil ? .restoreWaiting : .restoreFailed, message: warning($0))
            }
    }

    /// Says why a node's state isn't installed yet.
    static func warning(_ state: RestoredAppState) -> String {
        let subject = "The apps' state of \(state.from) from the backup"
        let command = "`bramble restore assign \(state.id.prefix(8))=NODE`"
        guard let target = state.to else {
            return "\(subject) waits for the next node that joins. \(command) gives it to another node."
        }
        guard let problem = state.problem else { return "\(subject) is on its way to \(target)." }
        return "\(subject) can't be installed on \(target): \(problem). It is kept. To try again, run \(command)."
    }
}
