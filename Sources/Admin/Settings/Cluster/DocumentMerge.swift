/// A three-way merge of settings documents, for `bramble config edit`. What the person has changed wins, and all other
/// lines follow the cluster, so that a concurrent change isn't reverted.
enum DocumentMerge {
    typealias Table = [String: TOMLNode]

    /// For each repeated section: the field that identifies an entry, and the empty value of each secret one.
    private static let repeated: [String: (identity: String, secrets: Table)] = [
        "app": ("name", ["env": .table([:])]), "service": ("port", ["env": .table([:])]),
        "protect": ("path", ["users": .table([:])]),
    ].merging(EntryKind.features.map { ($0.rawValue, ("name", emptySecrets(of: $0))) }) { builtIn, _ in builtIn }

    private static func emptySecrets(of kind: EntryKind) -> Table {
        kind.fields.filter(\.isSecret).reduce(into: [:]) { $0[$1.key] = $1.type == .table ? .table([:]) : .string("") }
    }

    /// Applies the difference between `original` and `edited` to `current`.
    static func merge(from original: Table, to edited: Table, into current: Table) -> Table {
        var root: Table = [:]
        for name in Set(edited.keys).union(current.keys) {
            if let kind = repeated[name], let entries = (edited[name] ?? .array([])).elements {
                root[name] = .array(
                    merge(
                        from: original[name]?.elements ?? [], to: entries, into: current[name]?.elements ?? [], kind))
            } else {
                // A missing section is an empty one, so that its lines are merged one by one.
                let empty = TOMLNode.table([:])
                root[name] = merge(original[name] ?? empty, edited[name] ?? empty, current[name] ?? empty)
            }
        }
        return root
    }

    /// The edited entries stay first and in order, because the line numbers in errors depend on their indices.
    private static func merge(
        from original: [TOMLNode], to edited: [TOMLNode], into current: [TOMLNode],
        _ kind: (identity: String, secrets: Table)
    ) -> [TOMLNode] {
        func match(_ entry: TOMLNode, in entries: [TOMLNode]) -> TOMLNode? {
            entries.first { $0.fields?[kind.identity] == entry.fields?[kind.identity] }
        }
        let kept = edited.compactMap { entry -> TOMLNode? in
            guard var table = entry.fields, let old = match(entry, in: original) else { return entry }
            // In `apply`, missing secrets are kept. Here they were shown, and the person has removed them.
            for (secret, empty) in kind.secrets where table[secret] == nil && old.fields?[secret] != nil {
                table[secret] = empty
            }
            return merge(old, .table(table), match(entry, in: current))
        }
        return kept + current.filter { match($0, in: original) == nil && match($0, in: edited) == nil }
    }

    private static func merge(_ old: TOMLNode?, _ new: TOMLNode?, _ current: TOMLNode?) -> TOMLNode? {
        guard old != new else { return current }
        guard let newFields = new?.fields, var table = current?.fields else { return new }
        let oldFields = old?.fields ?? [:]
        for name in Set(oldFields.keys).union(newFields.keys) {
            table[name] = merge(oldFields[name], newFields[name], table[name])
        }
        return .table(table)
    }
}
