internal import ClusterState

/// Canonical values: two values with the same meaning have the same text.
extension SettingKey {
    /// Returns the canonical form of a value. An invalid value stays as it is, for the reader to report.
    func canonical(_ node: TOMLNode) -> TOMLNode {
        switch kind {
        case .plain(let definition): canonical(node, definition) ?? node
        case .entry(let kind): node.fields.map { .table(kind.canonical($0, of: self)) } ?? node
        case .protection, .foreign: node
        }
    }

    /// Parses a stored value, without the fields that this version doesn't know; nil if it is missing or malformed.
    func known(_ value: String?) -> TOMLNode? {
        guard let node = ImageAppEncoding.decode(value, at: self) else { return nil }
        guard case .entry(let kind) = kind else { return node }
        return node.fields.map { .table(kind.split($0).known) }
    }

    /// Returns the text to store for `node`. It keeps the fields of `stored` that this version doesn't know.
    func value(_ node: TOMLNode, replacing stored: String?) -> String {
        guard case .entry(let kind) = kind, let fields = canonical(node).fields else { return canonical(node).line }
        let unknown = kind.split(ImageAppEncoding.decode(stored, at: self)?.fields ?? [:]).unknown
        return ImageAppEncoding.encode(.table(fields.merging(unknown) { new, _ in new }), at: self).line
    }

    /// Whether `node` means the same as the stored value or, if there is none, as the default.
    func isEquivalent(_ node: TOMLNode, to stored: String?) -> Bool {
        let current = stored == nil ? definition?.defaultNode : known(stored).map(canonical)
        return current?.line == canonical(node).line
    }

    private func canonical(_ node: TOMLNode, _ definition: SettingDefinition) -> TOMLNode? {
        // A flag has one spelling, and the listing of some depends on other settings.
        if definition.type == .boolean { return node }
        // The listing has only a checksum of this secret.
        if self == .eabHMACKey {
            return (try? Configuration.HTTPS.parseHMACKey(node)).map { .string(Configuration.HTTPS.encodeHMACKey($0)) }
        }
        // The listing has only a placeholder for the others.
        if definition.isSecret { return node }
        var configuration = Configuration(nodeName: "")
        // This mode accepts every floating address that the other one does, and more.
        configuration.floating.mode = .standard
        var reader = SettingReader(TOMLDocument(root: [parts[0]: .table([parts[1]: node])]), file: "")
        definition.read(&configuration, &reader)
        return reader.problems.errors.isEmpty ? definition.format(configuration).flatMap(LineParser.value) : nil
    }
}
