internal import ClusterState
internal import ControlAPI
internal import Settings

/// Plans a `SettingsUpdate`, and keeps provisional changes. It has no side effects.
struct SettingsUpdatePlanner {
    /// The error for a change that would overwrite a newer one.
    struct Conflict: Error, CustomStringConvertible {
        let description: String
    }

    let commands: SettingsCommands

    private var shared: SharedSettings { commands.store.shared }

    /// Returns the plan for an update, with the marker if it is provisional.
    func plan(_ update: SettingsUpdate) throws -> SettingsCommands.Plan {
        let undoID = update.undo == SettingsUpdate.latest ? nil : update.undo
        var plan: SettingsCommands.Plan
        if let edits = update.edits {
            let conflicts = Set(edits.flatMap { SettingsEditor.keys(shared.openConflicts, at: $0.path) }).sorted()
            plan = try commands.plan(commands.editor.set(edits.map(\.assignment)), deciding: conflicts)
        } else if let toml = update.toml {
            plan = try commands.plan(
                applying: .init(toml, name: update.name ?? "settings.toml"), original: update.original)
        } else {
            plan = try commands.plan(undoing: undoID)
        }
        if let revision = update.revision { try requireUnchanged(plan.proposal.edits, since: revision) }
        guard !plan.report.differences.isEmpty else { return plan }

        let waiting = shared.provisionalChanges.map { commands.history.id(of: $0.change.stamp) }
        // Going back to the values before a provisional change is what its timeout does, too.
        let goesBack = try update.undo != nil && waiting.contains(commands.history.undo(undoID).id)
        let isRisky = !goesBack && plan.proposal.edits.contains(where: \.key.canLockOut)
        let seconds = update.undoAfter ?? (isRisky ? SettingsUpdate.defaultUndoAfter : 0)
        guard seconds > 0 else { return plan }
        // Its undo could bring back the other change's values, which nobody has confirmed.
        if let id = waiting.first {
            throw SettingsRefusal(
                "Nothing was changed, because change \(id) still waits to be kept. Run `bramble config keep`, or "
                    + "`bramble config undo \(id)`.")
        }
        plan.report.undoAfter = seconds
        plan.proposal.edits.append(
            ProvisionalChange.marker(author: commands.editor.configuration.node.name, seconds: seconds))
        return plan
    }

    /// Returns the plan that keeps a provisional change; the latest one for nil. Keeping a change again does nothing.
    func plan(keeping id: String?) throws(SettingsRefusal) -> SettingsCommands.Plan {
        let waiting = shared.provisionalChanges
        let change: SettingsChange? = if let id { try commands.history.change(id) } else { waiting.first?.change }
        guard let change else {
            throw SettingsRefusal("No change waits to be kept. `bramble config history` shows if one was undone.")
        }
        let entry = commands.history.entry(for: change)
        guard entry.undoReason == nil else {
            throw SettingsRefusal("Change \(entry.id) has already been undone. Make it again, and keep it in time.")
        }
        var proposal = SettingsProposal([], source: .command)
        proposal.keptChange = waiting.first { $0.change.stamp == change.stamp }
        let notes = proposal.keptChange == nil ? ["Change \(entry.id) doesn't wait to be kept."] : []
        return .init(proposal: proposal, report: .init(id: entry.id, differences: entry.differences, notes: notes))
    }

    private func requireUnchanged(_ edits: [SettingEdit], since revision: UInt64) throws(Conflict) {
        let newer = edits.map(\.key).filter { key in
            shared.stamp(of: key).map { $0.number > revision && $0.source != .firstFile } ?? false
        }
        guard !newer.isEmpty else { return }
        let values = commands.store.values
        let list = HumanFormat.list(newer.map { "\($0) to \(SettingsEditor.display(values[$0], of: $0))" })
        throw Conflict(
            description: "Nothing was changed, because somebody has meanwhile set \(list). To replace that, save again."
        )
    }
}
