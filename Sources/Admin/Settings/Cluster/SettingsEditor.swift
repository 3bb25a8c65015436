public import ClusterState

/// The logic of the `bramble config` commands. It turns input into validated edits and values into output without
/// secrets. It changes nothing itself.
public struct SettingsEditor: Sendable {
    /// The text that output has instead of a secret. In input, it keeps the current secret.
    public static let mask = SecretMask.text

    let file: Configuration.LoadResult
    /// The cluster's values.
    let values: SettingValues
    let protectedPaths: ProtectedPaths
    let resolved: ResolvedConfiguration
    private let orderedValues: OrderedValues
    /// Whether edits are only steps of a change that is validated as a whole.
    var defersValidation = false

    /// Creates an editor for the cluster's `values` on the node that has `file`. Of two values that conflict, the one
    /// whose key sorts first counts as in force; use ``init(file:oldestFirst:)`` if their ages are known.
    public init(file: Configuration.LoadResult, values: SettingValues) {
        self.init(file: file, oldestFirst: values.sortedByKey)
    }

    /// Creates an editor that skips the same values as ``ResolvedConfiguration``.
    public init(file: Configuration.LoadResult, oldestFirst values: [(key: SettingKey, value: String)]) {
        (self.file, orderedValues) = (file, values)
        self.values = SettingValues(values.map { ($0.key, $0.value) }) { $1 }
        protectedPaths = ProtectedPaths(values)
        resolved = ResolvedConfiguration(file: file, values: values)
    }

    /// The settings in force.
    public var configuration: Configuration { resolved.configuration }

    /// Returns a stored value for history, diffs and logs: one line without secrets. For nil, returns the default, or
    /// `none` if there is no default.
    public static func display(_ value: String?, of key: SettingKey) -> String {
        if key.isProtectedArea { return value == nil ? "public" : "private" }
        guard let value else { return key.definition?.defaultNode?.line ?? "none" }
        let node = ImageAppEncoding.decode(value, at: key)
        return (node.map { SecretMask.masking($0, of: key) } ?? SecretMask.node).line
    }

    /// Checks the settings that result from `edits` as a whole, and returns the new warnings. A value that was skipped
    /// before and isn't edited may stay skipped.
    @discardableResult
    public func validate(_ edits: [SettingEdit]) throws(SettingsEditError) -> [String] {
        guard !defersValidation else { return [] }
        let (errors, warnings) = check(edits)
        guard errors.isEmpty else {
            throw .invalid(
                errors.map(\.problem).reduce(into: []) { if !$0.contains($1) { $0.append($1) } })
        }
        for (path, check) in SettingDefinition.all.compactMap({ $0.rules.editCheck })
        where edits.contains(where: { $0.key.description == path }) {
            let next = ResolvedConfiguration(file: file, values: values.applying(edits).sortedByKey).configuration
            if let problem = check(next) { throw .invalid([ConfigurationProblem(problem, at: path)]) }
        }
        return warnings
    }

    /// Returns the errors that `edits` cause, each with the key that would be skipped, and the new warnings.
    func check(_ edits: [SettingEdit]) -> (
        errors: [(key: SettingKey, problem: ConfigurationProblem)], warnings: [String]
    ) {
        let (edited, written) = (Set(edits.map(\.key)), SettingValues().applying(edits).sortedByKey)
        var errors: [(key: SettingKey, problem: ConfigurationProblem)] = []
        for (key, value) in written {
            guard let problem = key.sizeProblem(of: value) else { continue }
            errors.append((key, ConfigurationProblem(problem, at: String(key.description.prefix(100)))))
        }
        guard errors.isEmpty else { return (errors, []) }
        let result = ResolvedConfiguration(
            file: file, values: orderedValues.filter { !edited.contains($0.key) } + written)
        for (key, _) in result.skipped where edited.contains(key) || resolved.errors[key] == nil {
            for problem in result.errors[key] ?? [] { errors.append((key, problem)) }
        }
        // An invalid value also invalidates those that need it, which isn't worth a message.
        if errors.contains(where: { edited.contains($0.key) }) { errors.removeAll { !edited.contains($0.key) } }
        return (errors, result.warnings.filter { !resolved.warnings.contains($0) })
    }
}
