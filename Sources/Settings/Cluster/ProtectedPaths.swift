internal import ClusterState

/// The private paths in the cluster's settings. A path is private if any key mentions it, whatever the value. Paths that
/// differ only in case or in stray blanks are one, as they are for the web server.
struct ProtectedPaths {
    /// One private path, in all its spellings.
    struct Area {
        /// The spelling that sorts first, so that it is the same on all nodes.
        var path: String
        /// All stored values that belong to the path.
        var values: SettingValues = [:]
        /// The newest key of each user. One with stray blanks never replaces one without.
        var userKeys: [String: SettingKey] = [:]

        /// Each user's stored hash, which may be invalid.
        var users: [String: TOMLNode] { userKeys.mapValues { $0.known(values[$0]) ?? .string("") } }

        /// The key that says that the path is private, whether or not it is stored.
        var key: SettingKey {
            values.keys.filter { $0.isProtectedArea && !$0.hasStrayBlanks }.min() ?? SettingKey(["protect", path])
        }

        /// The edits that make the path public.
        var removal: [SettingEdit] { values.keys.sorted().map { SettingEdit($0, to: nil) } }
    }

    private var areasByID: [String: Area] = [:]

    init(_ values: OrderedValues) {
        for (key, value) in values where key.isProtection && key.parts.count >= 2 {
            let path = Self.normalized(key.parts[1])
            var area = areasByID.removeValue(forKey: path.lowercased()) ?? Area(path: path)
            area.path = min(area.path, path)
            area.values[key] = value
            if let name = key.userName, !key.hasStrayBlanks || area.userKeys[name]?.hasStrayBlanks != false {
                area.userKeys[name] = key
            }
            areasByID[path.lowercased()] = area
        }
    }

    /// The areas, sorted by path.
    var areas: [Area] { areasByID.values.sorted { $0.path < $1.path } }

    subscript(path: String) -> Area? { areasByID[Self.normalized(path).lowercased()] }

    /// Returns a path without redundant slashes and blanks, or unchanged if it is invalid.
    static func normalized(_ path: String) -> String {
        (try? Configuration.ProtectedArea.parsePath(.string(path))) ?? path
    }

    /// Returns the edits that apply the difference between two sets of users to `path`. The path stays private, or
    /// becomes so.
    func edits(at path: String, from old: [String: TOMLNode], to new: [String: TOMLNode]) -> [SettingEdit] {
        let area = self[path] ?? Area(path: Self.normalized(path))
        let (areaKey, names) = (area.key, Set(old.keys).union(new.keys).filter { old[$0] != new[$0] })
        let edits = names.sorted().flatMap { name -> [SettingEdit] in
            let stored = area.values.keys.filter { $0.userName == name }.sorted()
            let plain = SettingKey(areaKey.parts + ["users", name])
            let keys = stored.allSatisfy(\.hasStrayBlanks) && !stored.contains(plain) ? stored + [plain] : stored
            return keys.map { SettingEdit($0, to: new[name]?.line) }.filter { area.values[$0.key] != $0.value }
        }
        let needsArea = area.values[areaKey] == nil && (!edits.isEmpty || names.contains { new[$0] != nil })
        return (needsArea ? [SettingEdit(areaKey, to: SettingKey.protectedAreaValue)] : []) + edits
    }
}
