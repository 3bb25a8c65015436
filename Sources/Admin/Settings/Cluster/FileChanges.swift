public import ClusterState

/// What has changed in `bramble.toml` since the node last read it, as edits to the cluster's settings.
public struct FileChanges: Sendable {
    /// The edits to commit. None repeats what the cluster has already.
    public let edits: [SettingEdit]
    /// The removals that need a confirmation, because a cut-off file looks the same: of a private path with all its
    /// users, and of the fixed floating address.
    public let heldRemovals: [SettingEdit]
    /// The baseline for the next read. It keeps the old values of held removals, so that they are found again.
    public let baseline: SettingValues

    /// Compares `file` with `baseline`, which is an earlier ``baseline`` or
    /// ``Configuration/LoadResult/baselineValues``. An invalid file changes nothing, and neither does a setting that
    /// is in `[node] own` or was at the last read.
    public init(from baseline: SettingValues, to file: Configuration.LoadResult, cluster: SettingValues) {
        guard !file.isRejected else {
            (edits, heldRemovals, self.baseline) = ([], [], baseline)
            return
        }
        var edits: [SettingEdit] = []
        var held: [SettingEdit] = []
        var next = file.baselineValues
        let stated = file.clusterValues
        let formerOwn = SettingPath.ownSettings(in: SettingKey.own.known(baseline[.own]))
        for key in Set(baseline.keys).union(stated.keys).sorted() where baseline[key] != stated[key] {
            guard !file.isOwn(key), !key.isCovered(by: formerOwn) else { continue }
            var value = stated[key]
            switch key.kind {
            case .protection, .foreign: continue
            case .plain: break
            case .entry:
                if let new = key.known(value), let current = key.known(cluster[key]) {
                    let merged = Self.merge(from: key.known(baseline[key]), to: new, into: current)
                    value = merged.map { key.value($0, replacing: cluster[key]) }
                }
            }
            if key == .floatingAddresses, value == nil, Self.hasFixedAddress(cluster[key]) {
                held.append(SettingEdit(key, to: nil))
                next[key] = baseline[key]
            } else if value != cluster[key] {
                edits.append(SettingEdit(key, to: value))
            }
        }

        let (old, new) = (ProtectedPaths(baseline.sortedByKey), ProtectedPaths(stated.sortedByKey))
        let current = ProtectedPaths(cluster.sortedByKey)
        for area in new.areas {
            edits += current.edits(at: area.path, from: old[area.path]?.users ?? [:], to: area.users)
        }
        for area in old.areas where new[area.path] == nil {
            guard let removal = current[area.path]?.removal else { continue }
            held += removal
            next.merge(area.values) { $1 }
        }
        (self.edits, heldRemovals, self.baseline) = (edits, held, next)
    }

    /// Returns `baseline` without the held removals that the cluster has made since, on another node or by a command.
    /// If those lines come back after `previous`, the file that was read last, they are a change again.
    public static func droppingFinishedRemovals(
        from baseline: SettingValues, previous: Configuration.LoadResult, cluster: SettingValues
    ) -> SettingValues {
        let statedOrHeld = FileChanges(from: baseline, to: previous, cluster: cluster).baseline
        return baseline.filter { key, _ in
            statedOrHeld[key] != nil || cluster[key] != nil || !key.isProtection && key != .floatingAddresses
        }
    }

    /// Applies the change from `old` to `new` to `current`: field by field, and in `env` variable by variable.
    private static func merge(from old: TOMLNode?, to new: TOMLNode?, into current: TOMLNode?) -> TOMLNode? {
        guard old != new else { return current }
        guard (new ?? old)?.fields != nil else { return new }
        var table = current?.fields ?? [:]
        let (oldFields, newFields) = (old?.fields ?? [:], new?.fields ?? [:])
        for name in Set(oldFields.keys).union(newFields.keys) {
            table[name] = merge(from: oldFields[name], to: newFields[name], into: table[name])
        }
        return .table(table)
    }

    private static func hasFixedAddress(_ value: String?) -> Bool {
        SettingKey.floatingAddresses.known(value)?.elements?.contains { $0 != .string("auto") } ?? false
    }
}
