public import ClusterState

/// One setting in the output of `bramble config show --json`.
public struct ListedSetting: Hashable, Sendable, Codable {
    /// The dotted key, as `get` and `set` take it.
    public let path: String
    /// The value as one line of TOML, with secrets masked.
    public let value: String
    /// Whether nobody has set it.
    public let isDefault: Bool
    /// Whether it applies only to this node: it has node scope or is in `[node] own`.
    public let isLocal: Bool
    /// Where the value came from, if that is known.
    public let origin: String?
    /// Why the value isn't in force; nil if it is.
    public let skipReason: String?

    enum CodingKeys: String, CodingKey {
        case path, value, origin
        case isDefault = "default"
        case isLocal = "local"
        case skipReason = "not_in_force"
    }
}

extension SettingsEditor {
    private typealias Row = (key: SettingKey, node: TOMLNode, listed: ListedSetting)

    /// Returns the settings that ``render(includingDefaults:includingNodeSettings:origin:)`` writes, in the same order.
    public func list(
        includingDefaults: Bool, includingNodeSettings: Bool, origin: (SettingKey) -> String?
    ) -> [ListedSetting] {
        rows(includingDefaults, includingNodeSettings, origin).map(\.listed)
    }

    /// Returns the settings as a TOML document with secrets masked, for which ``apply(_:name:)`` returns no edits.
    ///
    /// Settings in `[node] own` count as node settings. `origin` gives the trailing comment of each other key. A skipped
    /// value is included, with the reason in its comment.
    public func render(includingDefaults: Bool, includingNodeSettings: Bool, origin: (SettingKey) -> String?) -> String
    {
        var lines: [String] = []
        var section = ""
        for (key, node, listed) in rows(includingDefaults, includingNodeSettings, origin) {
            let remarks = [listed.origin, listed.skipReason.map { "not in force: " + $0 }].compactMap { $0 }
            let comment = remarks.isEmpty ? "" : "  # " + TerminalText.escape(remarks.joined(separator: "; "))
            if let name = key.userName {
                lines.append("users.\(TOMLNode.key(name)) = \(node.line)" + comment)
            } else if key.isProtection {
                lines += ["", "[[protect]]" + comment, "path = " + TOMLNode.string(key.parts[1]).line]
            } else if case .entry(let kind) = key.kind {
                lines += ["", (kind == .sites ? "[\(key)]" : "[[\(kind.rawValue)]]") + comment]
                if let field = kind.identityField { lines.append("\(field) = \(kind.identity(of: key).line)") }
                for field in kind.fields {
                    let value = node.fields?[field.key]?.line ?? (includingDefaults ? field.defaultValue : nil)
                    if let value { lines.append("\(field.key) = \(value)") }
                }
            } else {
                if section != key.parts[0] { lines += ["", "[\(key.parts[0])]"] }
                lines.append("\(key.parts[1]) = \(node.line)" + comment)
            }
            section = key.parts[0]
        }
        return lines.dropFirst().map { $0 + "\n" }.joined()
    }

    private func rows(_ includingDefaults: Bool, _ includingLocal: Bool, _ origin: (SettingKey) -> String?) -> [Row] {
        let (values, stated) = (localValues, Set(StatedSetting.all(in: file.settings.root).map(\.key)))
        var rows: [Row] = []
        func add(_ key: SettingKey, _ node: TOMLNode?, isDefault: Bool = false) {
            let isLocal = key.definition?.scope == .node || file.isOwn(key)
            guard let node, includingLocal || !isLocal, includingDefaults || !isDefault else { return }
            let listed = ListedSetting(
                path: key.description, value: node.line, isDefault: isDefault, isLocal: isLocal,
                origin: file.isOwn(key) ? "this node's own" : origin(key),
                skipReason: resolved.skipped.first { $0.key == key }?.reason)
            rows.append((key, node, listed))
        }
        func masked(_ key: SettingKey) -> TOMLNode? { key.known(values[key]).map { SecretMask.masking($0, of: key) } }

        for definition in SettingDefinition.plain {
            let key = definition.settingKey
            if definition.scope == .node {
                add(key, nodeValue(of: definition), isDefault: !stated.contains(key))
            } else if values[key] != nil {
                add(key, masked(key))
            } else if !values.requiresLine(for: key) {
                add(key, definition.defaultNode, isDefault: true)
            }
        }
        for area in protectedPaths.areas {
            add(area.key, .table([:]))
            for (_, key) in area.userKeys.sorted(by: { $0.key < $1.key }) { add(key, SecretMask.node) }
        }
        for key in values.keys.sorted() {
            if case .entry = key.kind { add(key, masked(key)) }
        }
        return rows
    }
}
