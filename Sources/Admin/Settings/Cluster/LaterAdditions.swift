public import ClusterState

/// What a restore would remove because it was added after the backup: entries, users, elements of lists, fields, and
/// features that were off then.
public struct LaterAdditions: Sendable {
    /// What would stop working, in full sentences without secrets.
    public private(set) var losses: [String] = []
    /// The restore's edits, changed so that the additions stay.
    public private(set) var keepingEdits: [SettingEdit] = []

    /// Finds the additions that `edits` would remove from `values`.
    public init(removedBy edits: [SettingEdit], from values: SettingValues) {
        // A restored secret must not go to a server that was set later.
        let secrets = edits.filter { $0.key.definition?.isSecret == true && Self.stated($0.value, at: $0.key) != nil }
        let bound = Set(secrets.flatMap { SettingsRestore.dependents(of: $0.key) })
        for edit in edits {
            let (key, saved) = (edit.key, Self.stated(edit.value, at: edit.key))
            guard !key.isFile, !Self.isTuning(key), !bound.contains(key),
                let current = Self.stated(values[key], at: key),
                let added = Self.additions(in: current, since: saved)
            else {
                keepingEdits.append(edit)
                continue
            }
            losses += LossText.sentences(for: key, losing: added, isWhole: saved == nil).filter { !losses.contains($0) }
            // The fields of an account at another service only work together.
            if case .entry(let kind) = key.kind, ![.app, .sites, .service].contains(kind) { continue }
            guard let saved, case let merged = Self.merge(saved, into: current), merged != current else { continue }
            keepingEdits.append(SettingEdit(key, to: ImageAppEncoding.encode(merged, at: key).line))
        }
    }

    /// Whether the setting is a switch or a number without which everything stays reachable and running.
    private static func isTuning(_ key: SettingKey) -> Bool {
        guard let definition = key.definition, ![.string, .list, .stringOrList].contains(definition.type) else {
            return false
        }
        let sectionHead = SettingDefinition.all.first { $0.section == definition.section }
        return !key.canLockOut && definition.key != "port" && definition.rules.lossText == nil
            && sectionHead?.rules.heldName == nil
    }

    /// Parses a value; nil if it is missing or only states the default.
    private static func stated(_ value: String?, at key: SettingKey) -> TOMLNode? {
        ImageAppEncoding.decode(value, at: key).flatMap { $0 == key.definition?.defaultNode ?? .string("") ? nil : $0 }
    }

    /// Returns the part of `current` that `saved` lacks; nil if there is none.
    private static func additions(in current: TOMLNode, since saved: TOMLNode?) -> TOMLNode? {
        switch (current, saved) {
        case (_, nil): return current
        case (.array(let new), .array(let old)?):
            let added = new.filter { !old.contains($0) }
            return added.isEmpty ? nil : .array(added)
        case (.table(let new), .table(let old)?):
            var added: [String: TOMLNode] = [:]
            for (name, node) in new { added[name] = additions(in: node, since: old[name]) }
            return added.isEmpty ? nil : .table(added)
        default: return nil
        }
    }

    /// Returns the union of lists and tables. Of two single values, the saved one wins.
    private static func merge(_ saved: TOMLNode, into current: TOMLNode) -> TOMLNode {
        switch (current, saved) {
        case (.array(let new), .array(let old)): .array(new + old.filter { !new.contains($0) })
        case (.table(let new), .table(let old)): .table(new.merging(old) { merge($1, into: $0) })
        default: saved
        }
    }
}
