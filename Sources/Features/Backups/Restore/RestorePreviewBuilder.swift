internal import Backups
internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import HomeRecords
internal import Homes
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import Wire

/// Describes a `RestorePlan` for the user, without secrets.
struct RestorePreviewBuilder {
    let plan: RestorePlan

    private var saved: SavedCluster { plan.saved }

    func preview(id: String) -> RestorePreview {
        let chooser = StateChooser(plan.node)
        var preview = RestorePreview()
        (preview.id, preview.isDataFolder, preview.isBlank) = (id, saved.index == nil, plan.isBlank)
        preview.time = saved.index.flatMap { $0.time == 0 ? nil : $0.time }
        preview.version = saved.index?.program
        preview.options = RestoreOptions(
            credentials: plan.restoresCredentials, appState: plan.restoresState, keepAdded: plan.keepsAdded)
        preview.sites = saved.sites.compactMap { site in
            (site.current ?? site.others.first).map { release in
                RestorePreview.Site(
                    name: site.displayName, release: "\(release.edition.release)", files: release.files,
                    bytes: release.bytes, releases: site.others.count + (site.current == nil ? 0 : 1),
                    unchanged: plan.current(of: site.host)?.release == site.current?.edition.release)
            }
        }
        preview.settings = Self.differences(plan.settings.edits, from: plan.values)
        let waiting = Self.confirmation(of: plan.held, from: plan.values.applying(plan.settings.edits))
        preview.waitingSettings = waiting.settings
        preview.keptLosses = plan.held.removesAdded ? nil : waiting.losses
        preview.waiting = SettingsRestore.topics(of: plan.held)
        preview.credentials = credentials(restored: plan.restoresCredentials)
        preview.appState = plan.states.map(chooser.report)
        preview.skippedState = plan.skippedStates.isEmpty ? nil : plan.skippedStates.map(chooser.report)
        preview.nodes = chooser.nodes.filter(\.isPresent).map(\.name)
        preview.losses = plan.settings.losses
        preview.notes = notes
        return preview
    }

    /// Returns what the confirmation changes by default, and what stops working if it doesn't keep the additions.
    static func confirmation(of held: HeldSettings, from values: SettingValues) -> (
        settings: [SettingDifference], losses: [String]
    ) {
        let additions = LaterAdditions(removedBy: held.edits, from: values)
        let edits = held.removesAdded || additions.losses.isEmpty ? held.edits : additions.keepingEdits
        return (differences(edits, from: values), additions.losses)
    }

    /// Returns what edits change, without the hidden settings.
    static func differences(_ edits: [SettingEdit], from values: SettingValues) -> [SettingDifference] {
        edits.filter { !$0.key.isFile && values[$0.key] != $0.value }.map {
            SettingDifference($0.key, from: values[$0.key], to: $0.value)
        }
    }

    /// What the file lacks, and what stays different from it.
    var notes: [String] {
        saved.notes
            + saved.damagedSites.map {
                "The restore skips \($0), because some of its files are missing from the backup."
            }
            + plan.settings.notes + siteNotes + lossNotes + credentialNotes + stateNotes + plan.sharedData.notes
            + nodeNotes
    }

    /// The backup's credentials. Those that the cluster has already are neither restored nor left out.
    private func credentials(restored: Bool) -> [String] {
        let (records, current) = (saved.records, plan.node.records)
        let (hasPasswords, hasSecrets) = (plan.restoresPasswords == restored, plan.restoresSecrets == restored)
        let tokens = plan.restoresCredentials == restored ? records.tokens : []
        let values = saved.values.filter { hasSecrets && plan.values[$0.key] != $0.value }
        let passwords = DashboardRole.allCases.count { role in
            records.password(role).map { $0.hash != current.password(role)?.hash } == true
        }
        let hasOtherCertificate = records.issuance.issued != nil && records.issuance.issued != current.issuance.issued
        let isLinked = StoredHomes(plan.values).linked?.others.isEmpty == false
        let counts = [
            (tokens.count { token in !current.tokens.contains { $0.digest == token.digest } }, "token"),
            (hasPasswords ? passwords : 0, "dashboard password"),
            (values.keys.count { $0.isProtection && !$0.isProtectedArea }, "private page user"),
            (values.keys.count(where: \.isSSHKey), "SSH key"),
            (values.keys.count(where: \.isDeployKey), "deploy key"),
            ([hasPasswords && hasOtherCertificate, values[.certificate] != nil].count { $0 }, "certificate"),
            (isLinked || !hasSecrets ? 0 : saved.links?.names.count ?? 0, "linked home"),
        ]
        let hasOtherAuthority = records.authority != nil && records.authority != current.authority
        var names = counts.filter { $0.0 > 0 }.map { HumanFormat.count($0.0, $0.1) }
        if hasSecrets, plan.settings.hasOtherSecrets { names.append("secrets for other services") }
        if hasPasswords, hasOtherAuthority { names.append("the cluster's certificate authority") }
        if StoredRecoveryKey(values).key != nil { names.append("the recovery key") }
        return names
    }

    private var siteNotes: [String] {
        let restored = Set(saved.sites.filter { $0.current != nil }.map(\.host))
        let hosts: [HostName?] = (plan.node.site.current == nil ? [] : [nil]) + plan.node.site.hosts.map(\.site)
        let others = hosts.filter { !restored.contains($0) && $0 != AppSite.restoredState }
            .map { $0.map(AppSite.displayName) ?? "the main site" }
        var notes =
            others.isEmpty
            ? [] : ["The restore doesn't change \(HumanFormat.list(others)), which the backup doesn't contain."]
        notes += plan.closedReleases.map { $0.note + "." }
        if plan.node.settings.isDamaged {
            notes.append(
                "Releases that the backup doesn't have stay closed until you open them, because they may have private pages."
            )
        }
        if let homes = StoredHomes(plan.values).linked, !homes.others.isEmpty {
            notes.append("This home keeps its links, and the linked homes get the restored sites and settings, too.")
        }
        if plan.values[HeldSettings.key] != nil {
            notes.append("An earlier restore still waits for your confirmation. This one replaces it.")
        }
        return notes
    }

    /// Which credentials come back to a cluster that has lost them.
    private var lossNotes: [String] {
        var notes: [String] = []
        if !plan.restoresCredentials, case let names = credentials(restored: true), !names.isEmpty {
            notes.append(
                "These credentials are restored, because this node has lost its own: \(HumanFormat.list(names)).")
        }
        let tokens = SavedCredentials(saved.records).missingTokens(in: plan.node.records)
        guard !plan.isBlank, !tokens.isEmpty else { return notes }
        if plan.restoresCredentials {
            notes.append(
                "These tokens work again, even if you revoked them after the backup: \(HumanFormat.list(tokens)). "
                    + "Revoke those that nobody should use.")
        } else if plan.node.hasLostRecords {
            notes.append(
                "The tokens aren't restored, because this node no longer knows which you have revoked. Make new ones.")
        }
        return notes
    }

    private var credentialNotes: [String] {
        guard plan.restoresPasswords else { return [] }
        var notes = SavedCredentials(saved.records).supersededTokens(in: plan.node.records).map {
            "There is a newer token with the name \($0), so the old one stays revoked."
        }
        notes += SavedCredentials(saved.records).revokedTokens(in: plan.node.records).map {
            "The token \($0) was revoked after the backup, and stays revoked."
        }
        if let old = saved.records.password(.admin), let current = plan.node.records.password(.admin),
            old.hash != current.hash
        {
            notes.append(
                plan.adminPassword == .kept
                    ? "Your current admin password stays."
                    : "The admin password is the one in the backup from now on. "
                        + (plan.adminPassword == .replacedKeepingSessions ? "You stay signed in. " : "")
                        + "If you have forgotten it, `sudo bramble password --admin` sets a new one.")
        }
        if !plan.isBlank {
            notes.append("Tokens, dashboard passwords and certificates stay restored, even if you undo the restore.")
        }
        return notes
    }

    private var stateNotes: [String] {
        guard plan.restoresState else { return [] }
        let chooser = StateChooser(plan.node)
        var notes = plan.skippedStates.map(chooser.report).map { state in
            let target = state.to ?? state.from
            return "\(target) keeps its newer state of \(HumanFormat.list(state.apps)), because only missing state is "
                + "restored. To replace it, choose that Pi for it (--assign \(state.from)=\(target))."
        }
        guard !plan.states.isEmpty else { return notes }
        if !plan.isBlank {
            let subject = notes.isEmpty ? "The apps' state on the nodes" : "The rest of the apps' state"
            notes.append("\(subject) is replaced. That can't be undone.")
        }
        if plan.node.records.restoredStates.contains(where: { !$0.isInstalled }) {
            notes.append("This replaces the apps' state that still waits for a node after an earlier restore.")
        }
        return notes
    }

    /// Finds the settings that name a node that this cluster doesn't have.
    private var nodeNotes: [String] {
        let gone = Set(saved.index?.nodes ?? []).subtracting(plan.node.memberNames.values).sorted()
        return (plan.settings.edits + plan.settings.held).filter { !$0.key.isFile }.compactMap { edit in
            gone.first { edit.value == TOMLNode.string($0).line }.map {
                "\(edit.key) names the node \($0), which isn't in this cluster. Change it with `bramble config set`."
            }
        }
    }
}
