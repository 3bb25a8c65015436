internal import ClusterState

/// One setting as a document states it: a line, or a whole app, service, site or private path.
struct StatedSetting {
    let key: SettingKey
    /// The value as written. That of a section lacks the field that is in the key.
    let node: TOMLNode
    /// The path in the reader's problems and in the locator, such as `floating.address` or `app[1]`.
    let location: String

    /// Returns the settings of both scopes in a document, which may be invalid. Omits what has no key.
    static func all(in root: [String: TOMLNode]) -> [StatedSetting] {
        var settings: [StatedSetting] = []
        for definition in SettingDefinition.plain {
            for name in definition.fileKeys {
                guard let node = root[definition.section]?.fields?[name] else { continue }
                let isOneAddress = definition.settingKey == .floatingAddresses && name != definition.key
                settings.append(
                    StatedSetting(
                        key: definition.settingKey, node: isOneAddress ? .array([node]) : node,
                        location: "\(definition.section).\(name)"))
            }
        }
        for (name, node) in (root["sites"]?.fields ?? [:]).sorted(by: { $0.key < $1.key }) {
            guard let key = EntryKind.sites.key(named: name) else { continue }
            settings.append(StatedSetting(key: key, node: node, location: "sites.\"\(name)\""))
        }
        settings += sections("protect", in: root, identifiedBy: "path") { node in
            node.text.map { SettingKey(["protect", ProtectedPaths.normalized($0)]) }
        }
        settings += sections("app", in: root, identifiedBy: "name") { $0.text.flatMap(EntryKind.app.key) }
        let completed = EntryKind.completing(root)
        for kind in EntryKind.features {
            settings += sections(kind.rawValue, in: completed, identifiedBy: "name") { $0.text.flatMap(kind.key) }
        }
        return settings + sections("service", in: root, identifiedBy: "port") { EntryKind.service.key(named: $0.line) }
    }

    /// Returns the locations of the `[[protect]]` sections whose paths are shadowed; see `ProtectedPaths.shadowed`.
    static func shadowedLocations(in root: [String: TOMLNode]) -> [String] {
        let paths = (root["protect"]?.elements ?? []).map { $0.fields?["path"]?.text ?? "" }
        let shadowed = ProtectedPaths.shadowed(among: paths)
        return paths.indices.filter { shadowed.contains(paths[$0]) }.map { "protect[\($0)]" }
    }

    /// The users of a private path, each with its hash.
    var users: [String: TOMLNode] { node.fields?["users"]?.fields ?? [:] }

    /// The canonical values: one, or for a private path one more for each user.
    var values: SettingValues {
        guard key.isProtection else { return [key: key.value(node, replacing: nil)] }
        var values = [key: SettingKey.protectedAreaValue]
        for (name, hash) in users { values[SettingKey(key.parts + ["users", name])] = hash.line }
        return values
    }

    private static func sections(
        _ name: String, in root: [String: TOMLNode], identifiedBy field: String, key: (TOMLNode) -> SettingKey?
    ) -> [StatedSetting] {
        (root[name]?.elements ?? []).enumerated().compactMap { index, element in
            guard var table = element.fields, let key = table.removeValue(forKey: field).flatMap(key) else {
                return nil
            }
            return StatedSetting(key: key, node: .table(table), location: "\(name)[\(index)]")
        }
    }
}
