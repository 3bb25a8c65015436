internal import ClusterState

/// The placeholder that output has instead of a secret, and that input may have to keep the secret.
package enum SecretMask {
    package static let text = "<secret>"
    package static let node = TOMLNode.string(text)

    /// The problem with a placeholder that stands for nothing. `name` is the user or the variable.
    package static func problem(for name: String? = nil) -> SettingProblem {
        SettingProblem(
            "has the placeholder \(node.line)\(name.map { " for \($0)" } ?? ""), but there is no secret to keep",
            advice: "Write the real value.")
    }

    /// Returns a value without its secrets. The names of variables stay; unknown fields count as secret.
    static func masking(_ value: TOMLNode, of key: SettingKey) -> TOMLNode {
        guard case .entry(let kind) = key.kind else {
            let isUnset = key.definition != nil && value == .string("")
            return key.isSecret && !isUnset ? node : value
        }
        guard var table = value.fields else { return node }
        let publicKeys = kind.fields.filter { !$0.isSecret }.map(\.key)
        for (name, field) in table where !publicKeys.contains(name) {
            table[name] = field.fields.map { .table($0.mapValues { _ in node }) } ?? node
        }
        return .table(table)
    }

    /// Returns `new` with the secrets of `current` in place of the placeholders, or `current` if `new` is missing.
    /// A placeholder without a secret stays, for the reader to report.
    static func restoring(_ new: TOMLNode?, from current: TOMLNode?) -> TOMLNode? {
        guard let new, new != node else { return current ?? new }
        guard var table = new.fields else { return new }
        for (name, value) in table where value == node { table[name] = current?.fields?[name] ?? value }
        return .table(table)
    }
}
