internal import ClusterState

/// The private paths in the cluster's settings. A path is private if any key mentions it, whatever the value. Paths that
/// differ only in case or in stray blanks are one, as they are for the web server. The users of a shadowed spelling
/// don't count.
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
        let protections = values.filter { $0.key.isProtection && $0.key.parts.count >= 2 }
        let shadowed = Self.shadowed(among: protections.map { $0.key.parts[1] })
        for (key, value) in protections {
            let path = Self.normalized(key.parts[1])
            var area = areasByID.removeValue(forKey: path.lowercased()) ?? Area(path: path)
            area.path = min(area.path, path)
            area.values[key] = value
            if let name = key.userName, !shadowed.contains(key.parts[1]),
                !key.hasStrayBlanks || area.userKeys[name]?.hasStrayBlanks != false
            {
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

    /// Returns the spellings with stray blanks whose path is also there without any. In earlier versions, their users
    /// had no access to that path.
    static func shadowed(among spellings: [String]) -> Set<String> {
        let plain = Set(spellings.filter { !StrayBlanks.occur(inPath: $0) }.map { normalized($0).lowercased() })
        return Set(spellings.filter { StrayBlanks.occur(inPath: $0) && plain.contains(normalized($0).lowercased()) })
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
        guard needsArea else { return edits }
        // The new key shadows the other spellings, so it takes over their users.
        let kept = area.userKeys.filter { !names.contains($0.key) && StrayBlanks.occur(inPath: $0.value.parts[1]) }
        let copies = kept.sorted { $0.key < $1.key }.map {
            SettingEdit(SettingKey(areaKey.parts + ["users", $0.key]), to: area.values[$0.value])
        }
        return [SettingEdit(areaKey, to: SettingKey.protectedAreaValue)] + copies + edits
    }
}
