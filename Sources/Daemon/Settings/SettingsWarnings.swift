internal import Alerting
internal import ClusterState
internal import FeatureKit
internal import Membership
internal import NodeCore
internal import Settings
internal import Wire

/// What `bramble status` says about settings that are not in force as a person wrote them.
struct SettingsWarnings {
    /// How the last edit of the file ended.
    var fileOutcome: ProposalOutcome?
    /// The changes that wait for this node's restart.
    var restartChanges: [SettingChange] = []
    private var conflicts: [String] = []
    private var trials: [Condition] = []
    private var removal: String?

    /// The messages about this node, for the log.
    var all: [String] { [fileOutcome?.fileProblem, removal].compactMap { $0 } + conflicts + trials.map(\.details) }

    func conditions(_ node: NodeSnapshot) -> [Condition] {
        let own = [
            fileOutcome?.fileProblem.map { node.condition(.editRefused, $0) },
            removal.map { node.condition(.settingsRemoved, $0) },
        ]
        return own.compactMap { $0 } + conflicts.map { Condition(.settingsConflict, message: $0) } + trials
            + Self.clusterConditions(node)
    }

    /// Drops the warning about the file if a person has followed its advice, which wasn't to reload.
    mutating func storeChanged(from old: SettingsStore, to new: SettingsStore) {
        switch fileOutcome {
        case .undone? where new.shared.number > old.shared.number: fileOutcome = nil
        case .settingsLost? where new.baseline != old.baseline: fileOutcome = nil
        default: break
        }
    }

    /// - Parameter isProposing: Whether a change is under way. The store may then know a newer file than `file`.
    mutating func update(
        _ resolved: ResolvedConfiguration, file: Configuration.LoadResult, store: SettingsStore,
        isProposing: Bool = false
    ) {
        conflicts = resolved.skipped.map {
            "The setting \($0.key) isn't in force, because it conflicts with other settings: \($0.reason). "
                + "Change it or them with `bramble config`."
        }
        // Nodes may have different certificate files, as they could before the upgrade.
        conflicts += store.shared.openConflicts.filter { !$0.isFile }.map {
            "The nodes had different values for \($0) in their bramble.toml, so each keeps its own. To decide for "
                + "all, run `bramble config set \(Self.shellWord("\($0)")) VALUE`, or `bramble config unset` for the "
                + "default."
        }
        trials = store.shared.provisionalChanges.map {
            Condition(
                .settingsTrial, "\($0.change.stamp.number)",
                message:
                    "Change \($0.change.stamp.number) of the settings is undone within \($0.seconds) s, unless you keep it. "
                    + "If all works, run `bramble config keep`.")
        }
        guard removal != nil || !isProposing else { return }
        let held = FileChanges(from: store.baseline.values, to: file, cluster: store.values).heldRemovals
        let names = held.map(\.key).filter { !$0.isProtection || $0.isProtectedArea }.map(\.description)
        removal =
            names.isEmpty
            ? nil
            : "This node's bramble.toml no longer has \(HumanFormat.list(names)). A file that was cut off looks the "
                + "same, so the old settings still apply. If you meant it, run `bramble config confirm` on this node. "
                + "Otherwise put the lines back, and reload."
    }

    /// Returns the conditions of other nodes that have other settings.
    private static func clusterConditions(_ node: NodeSnapshot) -> [Condition] {
        let present = node.members.filter(\.state.isPresent)
        let older = present.filter { !$0.info.sharesSettings }
        let lagging = present.filter { node.settingsLaggingPeers.contains($0.id) }
        let laggingWarning =
            "This node and \(names(of: lagging)) can't bring their settings up to date with each other. A node with "
            + "older settings answers no visitors. Look for a full card or a bad cable in `bramble status` there."
        return [
            lagging.isEmpty ? nil : Condition(.settingsDiffer, message: laggingWarning),
            privatePagesWarning(older, node).map { Condition(.oldVersion, message: $0).with(\.delayFactor, 1) },
            missingChangesWarning(older, node).map { Condition(.oldVersion, message: $0) },
        ].compactMap { $0 }
    }

    /// A page that is private here could become public when an older node answers.
    private static func privatePagesWarning(_ older: [Member], _ node: NodeSnapshot) -> String? {
        let localHash = node.members.first { $0.id == node.session.node }?.info.protectedPathsHash ?? 0
        let others = older.filter { $0.info.protectedPathsHash ?? 0 != localHash }
        guard !others.isEmpty, node.siteAccess != .lacksPrivatePages else { return nil }
        return "The private pages on \(names(of: others)) aren't the same as on this node, so pages may be open that "
            + "should need a password. An older version of Bramble runs there, which doesn't get the cluster's "
            + "settings. Update it, or write the same [[protect]] sections into its bramble.toml, and reload it."
    }

    private static func names(of members: [Member]) -> String {
        HumanFormat.list(members.map { TerminalText.escape($0.info.name) }.sorted(by: NameOrder.isBefore))
    }

    private static func missingChangesWarning(_ older: [Member], _ node: NodeSnapshot) -> String? {
        let changed = node.settings.shared.changedKeys.filter { !$0.isProtection && !$0.isFile }.map(\.description)
        guard !older.isEmpty, !changed.isEmpty else { return nil }
        let settings = HumanFormat.list(changed.count > 6 ? changed.prefix(5) + ["\(changed.count - 5) more"] : changed)
        return
            "An older version of Bramble runs on \(names(of: older)). It doesn't get the cluster's settings, so it lacks "
            + "\(settings), unless its own bramble.toml has the same. Update it."
    }

    private static func shellWord(_ text: String) -> String {
        let isPlain = text.allSatisfy { $0.isLetter || $0.isNumber || "._-".contains($0) }
        return isPlain ? text : "'\(text.replacing("'", with: "'\\''"))'"
    }
}

extension ProposalOutcome {
    /// The `problem` of an edit of the file.
    var fileProblem: String? {
        let advice =
            if case .undone = self {
                "To try again, use `bramble config set`."
            } else {
                "When you have fixed that, run `sudo systemctl reload bramble`."
            }
        return self == .interrupted ? nil : problem.map { "The edit of bramble.toml isn't in force. \($0) \(advice)" }
    }
}
