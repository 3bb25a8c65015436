public import ClusterState

/// The lines of a valid `bramble.toml`.
struct FileSettings: Hashable, Sendable {
    /// The file name shown in messages.
    var name = ""
    var root: [String: TOMLNode] = [:]
    /// The canonical value of every line with cluster scope, including those in `[node] own`.
    private(set) var values: SettingValues = [:]

    init() {}

    init(name: String, root: [String: TOMLNode]) {
        (self.name, self.root) = (name, root)
        for setting in clusterScoped { values.merge(setting.values) { first, _ in first } }
    }

    /// The settings with cluster scope, including those in `[node] own`, but no shadowed private path.
    var clusterScoped: [StatedSetting] {
        let shadowed = StatedSetting.shadowedLocations(in: root)
        return StatedSetting.all(in: root).filter {
            $0.key.definition?.scope != .node && !shadowed.contains($0.location)
        }
    }

    /// The document with only the lines that have node scope.
    var nodeScoped: [String: TOMLNode] {
        var sections: [String: [String: TOMLNode]] = [:]
        for definition in SettingDefinition.plain where definition.scope == .node {
            for key in definition.fileKeys {
                sections[definition.section, default: [:]][key] = root[definition.section]?.fields?[key]
            }
        }
        return sections.mapValues(TOMLNode.table)
    }

    /// Returns an error for each setting that is too large to replicate.
    func sizeProblems(_ locator: KeyLocator) -> [ConfigurationProblem] {
        guard values.contains(where: { $0.key.sizeProblem(of: $0.value) != nil }) else { return [] }
        return clusterScoped.compactMap { setting in
            setting.values.sortedByKey.compactMap { $0.key.sizeProblem(of: $0.value) }.first.map {
                ConfigurationProblem(
                    file: name, line: locator.line(of: setting.location), path: setting.location, message: $0.message,
                    advice: $0.advice)
            }
        }
    }
}

extension Configuration.LoadResult {
    /// Every line with cluster scope that isn't in `[node] own`, even if it states the default. Empty if the file is
    /// invalid.
    public var clusterValues: SettingValues { settings.values.filter { !isOwn($0.key) } }

    /// ``clusterValues`` without the lines that only state the default.
    public var nonDefaultClusterValues: SettingValues {
        clusterValues.filter {
            $0.value != $0.key.definition?.defaultNode?.line || settings.values.requiresLine(for: $0.key)
        }
    }

    /// What to store after the first read, and pass to ``FileChanges`` at the next: ``clusterValues``, plus the list
    /// in `[node] own`. Not for replication.
    public var baselineValues: SettingValues {
        var values = clusterValues
        if let own = configuration?.node.ownSettings, !own.isEmpty { values[.own] = TOMLNode.list(own) }
        return values
    }

    /// Whether `[node] own` keeps this cluster setting local.
    public func isOwn(_ key: SettingKey) -> Bool { key.isCovered(by: configuration?.node.ownSettings ?? []) }

    /// The lines that `[node] own` keeps local.
    var ownValues: SettingValues { settings.values.filter { isOwn($0.key) } }
}
