internal import ClusterState

extension SettingsEditor {
    /// Returns the value in force on this node as one line of TOML, with secrets masked. That may be a default or a
    /// setting with node scope; `none` if it has no value at all.
    public func get(_ path: String) throws(SettingsEditError) -> String { try node(at: path)?.line ?? "none" }

    /// Returns the same as ``get(_:)``, but typed; nil if the setting has no value at all.
    public func node(at path: String) throws(SettingsEditError) -> TOMLNode? {
        let path = try SettingPath(path)
        switch path {
        case .plain(let definition):
            guard definition.scope == .cluster else { return nodeValue(of: definition) }
            return maskedValueInForce(path.key) ?? definition.defaultNode
        case .entries(let kind):
            let keys = localValues.keys.filter { if case .entry(kind) = $0.kind { true } else { false } }
            return .table(keys.reduce(into: [:]) { $0[$1.parts[1]] = maskedValueInForce($1) })
        case .entry(_, let key): return .table(try entryInForce(key))
        case .field(let kind, let key, let field):
            if let node = try entryInForce(key)[field.key] { return node }
            if kind == .service, field.key == "to" { return kind.identity(of: key) }
            return field.type == .list ? .array([]) : field.defaultValue.flatMap(LineParser.value)
        case .variable(let key, let name):
            let variables = try entryInForce(key)["env"]?.fields ?? [:]
            guard let node = variables[name] else { throw Self.notFound(path.name, name, among: Array(variables.keys)) }
            return node
        case .areas:
            return .table(protectedPaths.areas.reduce(into: [:]) { $0[$1.path] = .table(["users": maskedUsers($1)]) })
        case .area(let name): return .table(["users": maskedUsers(try area(at: name))])
        case .users(let name): return maskedUsers(try area(at: name))
        case .user(let areaPath, let name):
            let users = maskedUsers(try area(at: areaPath)).fields ?? [:]
            guard let node = users[name] else { throw Self.notFound(path.name, name, among: Array(users.keys)) }
            return node
        }
    }

    /// The cluster's values, with this node's lines in place of those in `[node] own`.
    var localValues: SettingValues { values.filter { !file.isOwn($0.key) }.merging(file.ownValues) { $1 } }

    /// Returns the masked value of a setting with node scope; nil if it has none.
    func nodeValue(of definition: SettingDefinition) -> TOMLNode? {
        guard let text = definition.format(resolved.configuration) else { return nil }
        return definition.isSecret ? TOMLNode.nonEmpty(text).map { _ in SecretMask.node } : LineParser.value(text)
    }

    /// Returns the masked value of a plain setting or an entry; nil if it isn't set or is skipped.
    func maskedValueInForce(_ key: SettingKey) -> TOMLNode? {
        guard resolved.errors[key] == nil else { return nil }
        return key.known(file.isOwn(key) ? file.settings.values[key] : values[key]).map {
            SecretMask.masking($0, of: key)
        }
    }

    private func entryInForce(_ key: SettingKey) throws(SettingsEditError) -> [String: TOMLNode] {
        if let errors = resolved.errors[key] {
            throw .notFound("\(key) in force", advice: errors.map(\.description).joined(separator: " "))
        }
        guard let fields = maskedValueInForce(key)?.fields else { throw missingEntry(key) }
        return fields
    }

    private func maskedUsers(_ area: ProtectedPaths.Area) -> TOMLNode {
        .table(area.userKeys.filter { resolved.errors[$0.value] == nil }.mapValues { _ in SecretMask.node })
    }
}
