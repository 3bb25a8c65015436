internal import ClusterState
internal import ControlAPI
internal import Publishing
internal import Settings

/// The logic of `bramble config` for one state of the settings. It turns a request into a reply or into a planned
/// change, and has no side effects.
struct SettingsCommands {
    /// A change that is valid, but that the nodes haven't seen yet.
    struct Plan {
        var proposal: SettingsProposal
        var report: SettingsChangeReport

        /// Whether there is nothing to submit.
        var isEmpty: Bool { proposal.edits.isEmpty && !proposal.acceptsMissingProtection && proposal.keptChange == nil }
    }

    /// What a request leads to.
    enum Step {
        case reply(ControlReply)
        case submit(Plan)
    }

    let file: Configuration.LoadResult
    let store: SettingsStore
    let editor: SettingsEditor
    let history: SettingsHistory
    /// The time until this node undoes each provisional change.
    var secondsLeft: [ProvisionalChange: Int] = [:]
    /// The releases; nil while the node is starting.
    var site: SiteReport?
    /// Whether the node serves nothing because it may lack private pages.
    private let lacksProtection: Bool

    init(file: Configuration.LoadResult, store: SettingsStore, lacksProtection: Bool = false) {
        (self.file, self.store, self.lacksProtection) = (file, store, lacksProtection)
        editor = SettingsEditor(file: file, oldestFirst: store.orderedValues)
        history = SettingsHistory(store.shared)
    }

    /// Evaluates a request. Errors are for the user, and have no secrets.
    func evaluate(_ request: SettingsRequest) throws -> Step {
        var reply = ControlReply.success()
        switch request {
        case .show(let defaults, let local):
            reply.settings = listing(includingDefaults: defaults, includingNodeSettings: local)
        case .get(let path): reply.setting = SettingValueReport(path: path, try editor.node(at: path))
        case .history: reply.history = history.changes.map(historyEntry)
        case .diff(let first, let last): reply.change = try difference(of: first, until: last)
        case .dryRun(let document): reply.change = try plan(applying: document, original: nil).report
        case .preview(let document): reply.preview = try preview(of: document)
        case .sshKeys: reply.sshKeys = sshKeys
        case .addSSHKeys(let text): return .submit(try planSSHKeys(adding: text))
        case .removeSSHKey(let name, let force): return .submit(try planSSHKeyRemoval(name, force: force))
        case .setCertificate(let pem): return .submit(try planCertificate(pem))
        case .set(let path, _) where Self.isCertificatePath(path): throw Self.certificatePathRefusal
        case .unset(let path) where Self.isCertificatePath(path): return .submit(try planCertificateRemoval())
        case .set(let path, let value): return .submit(try plan(editor.set(path, to: value), at: path))
        case .unset(let path): return .submit(try plan(editor.unset(path), at: path))
        case .apply(let document, let original): return .submit(try plan(applying: document, original: original))
        case .protect(let path, let user, let hash):
            return .submit(try plan(editor.setPassword(hash: hash, user: user, protecting: path)))
        case .openPages(let path, let release, let host):
            return .submit(
                try ClosedRelease.plan(opening: path, in: release, of: host, site: site, values: store.values))
        case .undo(let id): return .submit(try plan(undoing: id))
        case .confirm: return .submit(try planConfirmation())
        case .table: reply.settingsTable = table
        case .keep(let id): return .submit(try SettingsUpdatePlanner(commands: self).plan(keeping: id))
        case .update(let update):
            let plan = try SettingsUpdatePlanner(commands: self).plan(update)
            guard update.dryRun == true else { return .submit(plan) }
            reply.change = plan.report
        }
        return .reply(reply)
    }

    private func plan(_ edits: [SettingEdit], at path: String) throws(SettingsEditError) -> Plan {
        try plan(edits, deciding: SettingsEditor.keys(store.shared.openConflicts, at: path))
    }

    func plan(applying document: SettingsRequest.Document, original: String?) throws(SettingsEditError) -> Plan {
        let (edits, notes) = try editor.apply(document.text, name: document.name, editedFrom: original)
        // A whole document says what all nodes should have. An edit says that only about the lines that it changes.
        let conflicts = original == nil ? store.shared.openConflicts.filter { !file.isOwn($0) && !$0.isFile } : []
        return try plan(edits, deciding: conflicts, notes: notes)
    }

    func plan(undoing id: String?) throws -> Plan {
        let undo = try history.undo(id)
        let (values, conflicts) = (store.values, store.shared.openConflicts)
        let edits = editor.keepingUsersPrivate(undo.edits)
        var notes = ["This undoes change \(undo.id)."]
        for edit in undo.edits where edit.key.isProtectedArea && !edits.contains(edit) {
            notes.append("\(TOMLNode.quoted(edit.key.parts[1])) stays private, because it has other users now.")
        }
        let needed = edits.filter { values[$0.key] != $0.value || conflicts.contains($0.key) }
        return try plan(needed, notes: needed.isEmpty ? Array(notes.dropFirst()) : notes)
    }

    private func planConfirmation() throws(SettingsEditError) -> Plan {
        let changes = FileChanges(from: store.baseline.values, to: file, cluster: store.values)
        // A damaged store takes no edits of the file, so the node would go on without its newest private pages.
        var plan = try plan(changes.heldRemovals + (store.isDamaged ? changes.edits : []))
        if store.isDamaged {
            plan.proposal.baseline = FileBaseline(
                file.baselineValues, protectionHash: file.configuration?.privatePagesFingerprint)
        } else if !changes.heldRemovals.isEmpty {
            // Only the held lines leave the baseline. An edit of the file that was refused must be found again.
            let stated = file.baselineValues
            var baseline = store.baseline
            baseline.values = baseline.values.filter { changes.baseline[$0.key] == nil || stated[$0.key] != nil }
            (plan.proposal.baseline, plan.proposal.source) = (baseline, .file)
        }
        plan.proposal.acceptsMissingProtection = lacksProtection
        if lacksProtection {
            plan.report.notes.append(
                "This node goes on with the private pages that `bramble config show` lists. All other pages are public."
            )
        }
        if plan.isEmpty {
            plan.report.notes.append(
                "Nothing on this node waits for a confirmation. Run this on the node whose bramble.toml was changed.")
        }
        return plan
    }

    /// - Parameter conflicts: Upgrade conflicts that the change decides, even if it leaves this node's value as it is.
    func plan(_ edits: [SettingEdit], deciding conflicts: [SettingKey] = [], notes: [String] = [])
        throws(SettingsEditError) -> Plan
    {
        let values = store.values
        let kept = conflicts.filter { key in !edits.contains { $0.key == key } }
        let warnings = try editor.validate(edits)
        let report = SettingsChangeReport(
            differences: edits.sorted { $0.key < $1.key }.map {
                SettingDifference($0.key, from: values[$0.key], to: $0.value)
            },
            notes: notes + kept.map { "This gives all nodes this node's value for \($0)." }
                + editor.consequences(of: edits) + warnings)
        let all = edits + kept.map { SettingEdit($0, to: values[$0]) }
        return Plan(proposal: SettingsProposal(all, source: .command), report: report)
    }
}
