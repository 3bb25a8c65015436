internal import Backups
internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import HomeRecords
internal import NodeCore
internal import Settings
internal import Wire

/// The commands for what waits after a restore. They only use what all nodes have, so they work on any node.
struct RestoreFollowUp {
    let context: any FeatureContext
    let node: NodeSnapshot

    /// Returns what waits, with the settings that the confirmation would change.
    var report: RestoreReport {
        var report = RestoreReport()
        report.status = RestoreReporting.status(node) ?? RestoreStatus(waiting: [], appState: [])
        let (held, values) = (HeldSettings(node.settings) ?? HeldSettings(), node.settings.values)
        let waiting = RestorePreviewBuilder.confirmation(of: held, from: values)
        (report.settings, report.losses) = (waiting.settings, waiting.losses)
        report.options = RestoreOptions(keepAdded: !held.removesAdded)
        return report
    }

    /// Puts what waits in force. Additions are found now, because there may be new ones since the restore.
    func confirm(keepingAdded: Bool?) async throws(RestoreFailure) -> String {
        let (held, values) = try await waiting()
        let isLinked = StoredHomes(values).linked?.others.isEmpty == false
        // A home that was linked meanwhile keeps its identity. A receipt is written even if it is the same, because
        // the number of its change counts.
        var edits = held.edits.filter {
            $0.key.isHomeEntry || $0.key.isReceipt ? !isLinked : values[$0.key] != $0.value
        }
        let additions = LaterAdditions(removedBy: edits, from: values)
        var notes = additions.losses
        if !notes.isEmpty, keepingAdded ?? !held.removesAdded {
            let kept = edits.filter { !additions.keepingEdits.contains($0) }.map(\.key.description)
            notes = ["Settings added after the backup are kept, in \(HumanFormat.list(kept))."]
            let settings = await context.settings.state
            let editor = SettingsEditor(file: settings.file, oldestFirst: settings.store.orderedValues)
            edits = SettingsRestore.droppingInvalid(additions.keepingEdits, in: editor, notes: &notes)
        }
        for job in context.jobs { await job.willRestore(edits) }
        try await submit(edits)
        if let identity = held.leaseIdentity.flatMap(LANIdentity.init(seed:)) {
            context.restoring.adoptLeaseIdentity(identity)
        }
        let topics = HumanFormat.list(SettingsRestore.topics(of: held))
        context.events.record(.backup, "The restore of \(topics) was confirmed.", level: .info)
        return (["The restore of \(topics) is confirmed."] + notes).joined(separator: " ")
            + (held.leaseIdentity == nil ? "" : " The cluster now asks your router for its former address.")
    }

    /// Drops what waits. Names whose orders were paused go too, because nothing would stop those afterwards.
    func cancel() async throws(RestoreFailure) -> String {
        let (held, _) = try await waiting()
        let isPaused = HeldSettings.pausesOrders(in: await context.settings.store)
        try await submit(isPaused ? [SettingEdit(HeldSettings.certificateNames, to: nil)] : [])
        return "The restore leaves out \(HumanFormat.list(SettingsRestore.topics(of: held))). All else stays restored."
    }

    /// Gives apps' state to other nodes, or drops it.
    func assign(_ stated: [String: String]) async throws(RestoreFailure) -> String {
        let (states, chooser) = (node.records.restoredStates, StateChooser(node))
        guard !states.isEmpty, !stated.isEmpty else {
            throw RestoreFailure(.refused, "No apps' state waits for a node.")
        }
        let choices = try chooser.choices(stated, for: states)
        var (writes, sentences): ([RecordKey<RestoredState>: RestoredState?], [String]) = ([:], [])
        for var state in states {
            guard let choice = choices[state.source] else { continue }
            let target: NodeID? = if case .node(let id) = choice { id } else { nil }
            state.assign(to: target, members: chooser.nodes.map(\.id))
            // A dropped state counts as done, so that the release is removed with the last one.
            state.isInstalled = choice == .drop
            writes[state.key] = state
            sentences.append(
                choice == .drop
                    ? "The apps' state of \(state.name) from the backup is dropped."
                    : RestoreReporting.warning(chooser.report(state)))
        }
        let isWritten = await context.node.update(
            { [writes] replica in for (key, state) in writes { replica.write(state, to: key) } },
            until: { $0.restoredStates != states })
        guard isWritten else { throw RestoreFailure(.refused, "This node is busy or stopping. Use another one.") }
        await context.node.waitForPeers()
        return sentences.joined(separator: " ")
    }

    private func waiting() async throws(RestoreFailure) -> (HeldSettings, SettingValues) {
        let store = await context.settings.store
        guard let held = HeldSettings(store) else {
            throw RestoreFailure(.refused, "No restore waits for a confirmation.")
        }
        return (held, store.values)
    }

    private func submit(_ edits: [SettingEdit]) async throws(RestoreFailure) {
        let all = edits + [SettingEdit(HeldSettings.key, to: nil)]
        if let problem = await context.settings.commit(all) { throw RestoreFailure(message: problem) }
    }
}
