internal import Wire
public import ClusterState

extension SettingKey: CustomStringConvertible {
    /// The dotted TOML key, safe to print on a terminal: `protect."/private".users.ann`.
    public var description: String { parts.map(TOMLNode.key).joined(separator: ".") }
}

extension SettingKey {
    /// What a key of the cluster's settings stands for.
    enum Kind {
        /// A setting with cluster scope and a single value.
        case plain(SettingDefinition)
        /// One app, service or site.
        case entry(EntryKind)
        /// A private path, or anything below it.
        case protection
        /// A file, a setting of a newer version, or one that the cluster must not set because it has node scope.
        case foreign
    }

    /// The maximum size of a value in bytes.
    public static let maxValueSize = 32 << 10
    /// The maximum size of all parts of a key in bytes.
    public static let maxSize = 4 << 10

    /// `[floating] addresses`
    public static let floatingAddresses = SettingKey(["floating", "addresses"])
    static let own = SettingKey(["node", "own"])
    static let eabKeyID = SettingKey(["https", "eab_key_id"])
    static let eabHMACKey = SettingKey(["https", "eab_hmac_key"])

    /// Why only root may change the value, as a sentence; nil if the group `bramble` may.
    public var rootOnlyReason: String? { rule(\.rootOnlyReason) }

    /// Returns a rule of the key's row. A key without a row of its own has the rule if its whole section does.
    func rule(_ property: (SettingRules) -> String?) -> String? {
        if let definition { return property(definition.rules) }
        let values = SettingDefinition.all.filter { $0.section == parts.first }.map { property($0.rules) }
        return values.contains(nil) ? nil : values.first ?? nil
    }

    /// Whether the value is one entry of a repeated section, such as an `[[alert]]`.
    public var isEntry: Bool { if case .entry = kind { true } else { false } }

    /// Whether the value may contain a secret, so that only ``SettingsEditor/display(_:of:)`` may show it. That
    /// includes every app, because of its `env`, all files, and keys that this version doesn't know.
    public var isSecret: Bool {
        switch kind {
        case .plain(let definition): definition.isSecret
        case .entry(let kind): kind.fields.contains(where: \.isSecret)
        case .protection: !isProtectedArea
        case .foreign: definition?.isSecret ?? true
        }
    }

    /// Whether a wrong value can make the dashboard unreachable.
    public var canLockOut: Bool { definition?.canLockOut ?? false }

    /// Which linked homes have the same value. Of the files, only the closed pages and the SSH keys for sources
    /// cross. Keys that this version doesn't know never do.
    public var crossing: SettingDefinition.Crossing {
        switch kind {
        case .plain(let definition): definition.crossing
        case .entry(let kind) where parts[1] == kind.rules?.unsharedName: .never
        case .entry, .protection: SettingDefinition.all.first { $0.path == parts[0] }?.crossing ?? .never
        case .foreign: isClosedPagesEntry ? .always : isDeployKey || isHostKey ? .credential : .never
        }
    }

    /// The row of a setting with a single value, of either scope.
    var definition: SettingDefinition? { Self.definitions[self] }

    var kind: Kind {
        if let definition { return definition.scope == .cluster ? .plain(definition) : .foreign }
        if isProtection, parts.count >= 2 { return .protection }
        guard parts.count == 2, let kind = EntryKind(rawValue: parts[0]), kind.key(named: parts[1]) == self else {
            return .foreign
        }
        return .entry(kind)
    }

    /// The user's name, if this is the key of a private path's user.
    var userName: String? { isProtection && parts.count == 4 && parts[2] == "users" ? parts[3].trimmed : nil }

    /// Whether a private path or its user has blanks that earlier versions stored, and take literally.
    var hasStrayBlanks: Bool { parts.contains(where: StrayBlanks.occur) }

    /// Whether the key is one of `prefixes` or lies below one.
    func isCovered(by prefixes: [SettingKey]) -> Bool { prefixes.contains { parts.starts(with: $0.parts) } }

    /// Returns the problem if the key or `value` exceeds its limit.
    func sizeProblem(of value: String) -> SettingProblem? {
        if parts.reduce(0, { $0 + $1.utf8.count }) > Self.maxSize {
            return SettingProblem("has a name or path of more than \(Self.maxSize >> 10) KB", advice: "Shorten it.")
        }
        guard value.utf8.count > Self.maxValueSize else { return nil }
        return SettingProblem(
            "has \(value.utf8.count) bytes, but the limit is \(Self.maxValueSize >> 10) KB for one setting",
            advice: "Shorten it.")
    }

    private static let definitions = Dictionary(SettingDefinition.plain.map { ($0.settingKey, $0) }) { first, _ in first
    }
}

extension SettingDefinition {
    /// The rows that aren't repeated sections.
    static let plain = all.filter { !$0.key.isEmpty }
    /// The plain rows whose value is one of the cluster's secrets.
    static let secrets = plain.filter { $0.isSecret && $0.scope == .cluster }

    /// The key of a plain row.
    var settingKey: SettingKey { SettingKey([section, key]) }

    /// The keys under which a file may state a plain row.
    var fileKeys: [String] { [key] + (alternativeKey.map { [$0] } ?? []) }

    /// The canonical default of a plain row with cluster scope.
    var defaultNode: TOMLNode? { format(Configuration(nodeName: "")).flatMap(LineParser.value) }
}

/// Cluster settings, oldest first.
typealias OrderedValues = [(key: SettingKey, value: String)]

extension SettingValues {
    /// The values in the order of their keys.
    var sortedByKey: OrderedValues { sorted { $0.key < $1.key } }

    /// Whether a line for `key` matters even if it states the default: `git.build` requires a `git.folder`, if only "".
    func requiresLine(for key: SettingKey) -> Bool {
        key.parts == ["git", "folder"] && (self[SettingKey(["git", "build"])] ?? "\"\"") != "\"\""
    }
}
