public import ClusterState

/// The edits that restore the settings of a backup.
///
/// No page becomes public, because releases and sites that the backup doesn't know would be exposed. A blank cluster
/// loses no setting, because its own describe the place where it runs.
public struct SettingsRestore: Sendable {
    /// The kind of restore.
    public struct Mode: Hashable, Sendable {
        /// Whether the cluster has nothing to lose.
        public var isBlank: Bool
        /// Whether the backup's credentials replace the cluster's.
        public var restoresCredentials: Bool
        /// Whether settings that can make the dashboard unreachable wait for the confirmation, too.
        public var keepsDashboardAccess: Bool
        /// Whether the ``LaterAdditions`` stay.
        public var keepsAdded: Bool

        /// Creates a mode.
        public init(
            isBlank: Bool, restoresCredentials: Bool, keepsDashboardAccess: Bool = false, keepsAdded: Bool = false
        ) {
            (self.isBlank, self.restoresCredentials) = (isBlank, restoresCredentials)
            (self.keepsDashboardAccess, self.keepsAdded) = (keepsDashboardAccess, keepsAdded)
        }
    }

    /// The edits to make at once, sorted by key.
    public private(set) var edits: [SettingEdit] = []
    /// The edits that wait for the confirmation.
    public private(set) var held: [SettingEdit] = []
    /// See `HeldSettings.hasAppliedNames`.
    public private(set) var appliesHeldNames = false
    /// Whether a secret for another service has changed since the backup.
    public private(set) var hasOtherSecrets = false
    /// What stays different from the backup and why, in full sentences.
    public private(set) var notes: [String] = []
    /// What stops working unless the mode keeps it, in full sentences.
    public private(set) var losses: [String] = []

    private let saved: SettingValues
    private let editor: SettingsEditor
    private let mode: Mode

    /// Plans the change from the values in `editor` to the `saved` ones. The entries of linked homes are left out.
    public init(_ saved: SettingValues, editor: SettingsEditor, mode: Mode) {
        (self.saved, self.editor, self.mode) = (saved, editor, mode)
        let wanted = settingEdits() + protectionEdits()
        let additions = LaterAdditions(removedBy: wanted, from: editor.values)
        losses = mode.isBlank ? [] : additions.losses
        let valid = Self.droppingInvalid(mode.keepsAdded ? additions.keepingEdits : wanted, in: editor, notes: &notes)
        edits = valid.filter {
            Self.disturbance(by: $0.key) == nil && !(mode.keepsDashboardAccess && $0.key.canLockOut)
                && (mode.isBlank || $0.key.publisherName == nil)
        }
        // What is only valid together with a held value waits with it.
        while case let broken = Set(editor.check(edits).errors.map(\.key)),
            edits.contains(where: { broken.contains($0.key) })
        {
            edits.removeAll { broken.contains($0.key) }
        }
        let immediate = Set(edits.map(\.key))
        held = valid.filter { !immediate.contains($0.key) }
        pauseOrders()
        edits.sort { $0.key < $1.key }
    }

    /// Names what waits, for messages: "DNS", "tunnels".
    public static func topics(of held: HeldSettings) -> [String] {
        let keys = (held.leaseIdentity == nil ? [] : [SettingKey.floatingAddresses]) + held.edits.map(\.key)
        let topics = keys.map { key in
            disturbance(by: key)
                ?? key.publisherName ?? (key.canLockOut ? "access to the dashboard" : "other settings")
        }
        return topics.reduce(into: []) { if !$0.contains($1) { $0.append($1) } }
    }

    /// Names the settings in a file that describe one machine, and that no restore takes over.
    public static func nodeSettings(in file: Configuration.LoadResult) -> [String] {
        let stated = StatedSetting.all(in: file.settings.root).map(\.key)
        let ignored = ["cluster.key", "node.name", "node.data", "node.control", "site.directory"]
        return stated.filter { $0.definition?.scope == .node || file.isOwn($0) }.sorted().map(\.description)
            .filter { !ignored.contains($0) }
    }

    /// Returns what a second cluster with this setting would take from the first, or do in its name; nil for nothing.
    private static func disturbance(by key: SettingKey) -> String? {
        if key.isHomeEntry || key.isReceipt { return "links to other homes" }
        switch (key.parts.first, key.parts.last) {
        case ("floating", _): return key.canLockOut ? "the floating address" : nil
        case ("https", "names"): return "orders of certificates"
        default:
            if let name = key.rule({ $0.heldName }) { return name }
            guard case .foreign = key.kind, !key.isFile else { return nil }
            return "settings of a newer version"
        }
    }

    /// Puts the names for certificates in force at once, with their orders paused; see `HeldSettings.pausesOrders`.
    /// That isn't possible while the cluster has names that it must renew.
    private mutating func pauseOrders() {
        let key = HeldSettings.certificateNames
        let current = SettingEdit(key, to: editor.values[key])
        let wasPaused = HeldSettings(value: editor.values[HeldSettings.key])?.pausesOrders(of: current.value) == true
        guard wasPaused || editor.configuration.https.names.isEmpty else { return }
        edits += held.filter { $0.key == key }
        if wasPaused, !held.contains(where: { $0.key == key }) { held.append(current) }
        appliesHeldNames = held.contains { $0.key == key }
    }

    private mutating func settingEdits() -> [SettingEdit] {
        let current = editor.values
        let changed = Set(saved.keys).union(current.keys).filter { saved[$0] != current[$0] }.sorted()
        let secrets = changed.filter(hasOtherSecret)
        hasOtherSecrets = !secrets.isEmpty
        let rotated = mode.restoresCredentials ? [] : secrets
        if !rotated.isEmpty {
            let names = HumanFormat.list(rotated.map(\.description))
            notes.append("The credentials in \(names) have changed since the backup, and stay as they are.")
        }
        var kept = Set(rotated.flatMap(Self.dependents))
        for row in SettingDefinition.plain where Self.isOn(row, in: current) && !Self.isOn(row, in: saved) {
            guard let note = row.rules.keptOnNote else { continue }
            kept.formUnion(changed.filter { $0.parts.first == row.section })
            notes.append(note)
        }
        return changed.filter { key in
            guard !key.isProtection, !key.isClosedPagesEntry, !kept.contains(key) else { return false }
            guard key.isFile else { return saved[key] != nil || !mode.isBlank }
            let isInternal = key.isHomeEntry || key.isReceipt || key.isProvisionalMarker || key == HeldSettings.key
            // The history leaves these keys out, so a running cluster couldn't get its own back.
            let isIrreplaceable = key.isBackupEntry || key.isDeployKey || key.isHostKey
            guard mode.isBlank || !isIrreplaceable || current[key] == nil else { return false }
            return mode.restoresCredentials && saved[key] != nil && !isInternal
        }.map { SettingEdit($0, to: saved[$0]) }
    }

    private static func isOn(_ row: SettingDefinition, in values: SettingValues) -> Bool {
        row.settingKey.known(values[row.settingKey]).map { $0 != row.defaultNode } == true
    }

    /// Whether both sides have a secret for another service there, and they differ. An app's `env` isn't one.
    private func hasOtherSecret(_ key: SettingKey) -> Bool {
        guard let old = key.known(saved[key]), let new = key.known(editor.values[key]) else { return false }
        switch key.kind {
        case .plain(let definition): return definition.isSecret && new != .string("")
        case .entry(let kind):
            return ![.app, .service].contains(kind)
                && kind.fields.contains { $0.isSecret && old.fields?[$0.key] != new.fields?[$0.key] }
        case .protection, .foreign: return false
        }
    }

    /// Returns a secret's key with those that say whose it is, so that it never goes to another server.
    static func dependents(of key: SettingKey) -> [SettingKey] {
        [key] + (key.definition?.rules.accountKeys ?? []).map { SettingKey([key.parts[0], $0]) }
    }

    /// The users of a path that is private now are credentials.
    private mutating func protectionEdits() -> [SettingEdit] {
        let (current, old) = (editor.protectedPaths, ProtectedPaths(saved.sortedByKey))
        for area in current.areas where old[area.path] == nil {
            notes.append("\(TOMLNode.quoted(area.path)) is public in the backup, but stays private.")
        }
        var edits: [SettingEdit] = []
        for area in old.areas {
            guard let present = current[area.path] else {
                edits += area.values.sortedByKey.map { SettingEdit($0.key, to: $0.value) }
                continue
            }
            if mode.restoresCredentials {
                edits += current.edits(at: area.path, from: present.users, to: area.users)
            } else if present.users != area.users {
                notes.append("The users of \(TOMLNode.quoted(area.path)) have changed, and stay as they are.")
            }
        }
        return edits
    }

    /// Leaves out the values that can't work here, with a note for each, so that none blocks the whole restore.
    public static func droppingInvalid(_ wanted: [SettingEdit], in editor: SettingsEditor, notes: inout [String])
        -> [SettingEdit]
    {
        var edits = wanted
        while let (key, problem) = editor.check(edits).errors.first {
            if let index = edits.firstIndex(where: { $0.key == key && $0.value != nil }) {
                edits.remove(at: index)
                notes.append("\(key) isn't restored: \(problem)")
            } else if let index = edits.firstIndex(where: { $0.value == nil && $0.key.parts.first == key.parts.first })
            {
                // A value that stays needs the one that would be removed.
                edits.remove(at: index)
            } else {
                break
            }
        }
        return edits
    }
}

extension SettingKey {
    /// What the key's section is called if it publishes sites by itself; nil if it doesn't.
    public var publisherName: String? { SettingDefinition.all.first { $0.section == parts.first }?.rules.publisherName }
}
