public import ClusterState

/// The settings that a node has once it has read a file: the cluster's values, plus the edits of the file that it hasn't
/// read yet. It has no secrets, so the daemon may give it to commands.
public struct SettingsPreview: Codable, Hashable, Sendable {
    private struct Value: Codable, Hashable, Sendable {
        let key: [String]
        let value: String
    }

    /// Oldest first.
    private let values: [Value]
    /// A message for each line of the file whose value isn't the cluster's.
    public let outOfDateLines: [String]
    /// Why the cluster would refuse the file's edits; empty if nothing is known against them.
    public let errors: [String]
    /// Whether the cluster has a certificate of the owner.
    public let hasOwnCertificate: Bool

    enum CodingKeys: String, CodingKey {
        case values, errors
        case outOfDateLines = "out_of_date"
        case hasOwnCertificate = "own_certificate"
    }

    /// Creates the preview of a valid `file` on the node that has `store`.
    public init(file: Configuration.LoadResult, store: SettingsStore) {
        let edits = FileChanges(from: store.baseline.values, to: file, cluster: store.values).edits
        hasOwnCertificate = store.values[.certificate] != nil
        let (current, edited) = (store.orderedValues, Set(edits.map(\.key)))
        errors = SettingsEditor(file: file, oldestFirst: current).check(edits).errors.map(\.problem.description)
        let next = current.filter { !edited.contains($0.key) } + SettingValues().applying(edits).sortedByKey
        let editor = SettingsEditor(file: file, oldestFirst: next)
        outOfDateLines = errors.isEmpty ? editor.outOfDateLines().map(\.description) : []
        values = next.filter { editor.resolved.errors[$0.key] == nil }.compactMap { key, value in
            Self.removingSecrets(from: value, of: key).map { Value(key: key.parts, value: $0) }
        }
    }

    /// Returns the configuration of the node with this file. It lacks the cluster's secrets and private paths.
    public func configuration(with file: Configuration.LoadResult) -> Configuration {
        ResolvedConfiguration(file: file, values: values.map { (SettingKey($0.key), $0.value) }).configuration
    }

    private static func removingSecrets(from value: String, of key: SettingKey) -> String? {
        switch key.kind {
        // The key ID is invalid without its secret.
        case .plain: return key.isSecret || key == .eabKeyID ? nil : value
        case .entry(let kind):
            let publicKeys = kind.fields.filter { !$0.isSecret }.map(\.key)
            return key.known(value)?.fields.map { TOMLNode.table($0.filter { publicKeys.contains($0.key) }).line }
        case .protection, .foreign: return nil
        }
    }
}
