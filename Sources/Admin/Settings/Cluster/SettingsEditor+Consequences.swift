public import ClusterState

/// What a change means beyond the values that it writes.
extension SettingsEditor {
    /// Returns a sentence for each path that `edits` make public or private, and for each fixed address that they remove.
    public func consequences(of edits: [SettingEdit]) -> [String] {
        let next = values.applying(edits)
        let nextPaths = ProtectedPaths(next.sortedByKey)
        var notes = protectedPaths.areas.filter { nextPaths[$0.path] == nil }.map { area in
            let path = TOMLNode.quoted(area.path)
            return nextPaths.area(covering: area.path).map {
                "\(path) stays private, and now opens for the users of \(TOMLNode.quoted($0.path))."
            } ?? "This makes \(path) public."
        }
        notes += nextPaths.areas.filter { protectedPaths[$0.path] == nil }.map {
            "This makes \(TOMLNode.quoted($0.path)) private."
        }
        let kept = Self.fixedAddresses(in: next)
        return notes
            + Self.fixedAddresses(in: values).filter { !kept.contains($0) }.map {
                "This removes the fixed address \(TerminalText.escape($0)), so visitors get nothing there."
            }
    }

    /// Whether visitors need a password for `path`.
    public func isPrivate(_ path: String) -> Bool { protectedPaths.area(covering: path) != nil }

    /// Returns `edits`, corrected so that every path that keeps or gets a user is also marked as private.
    public func keepingUsersPrivate(_ edits: [SettingEdit]) -> [SettingEdit] {
        let (next, edited) = (
            values.applying(edits), Set(edits.filter(\.key.isProtection).map { Array($0.key.parts.prefix(2)) })
        )
        let unmarked = ProtectedPaths(next.sortedByKey).areas.map(\.key).filter {
            next[$0] == nil && edited.contains($0.parts)
        }
        return edits.filter { !unmarked.contains($0.key) }
            + unmarked.filter { values[$0] == nil }.map { SettingEdit($0, to: SettingKey.protectedAreaValue) }
    }

    private static func fixedAddresses(in values: SettingValues) -> [String] {
        (SettingKey.floatingAddresses.known(values[.floatingAddresses])?.elements ?? []).compactMap(\.text)
            .filter { $0 != "auto" }
    }
}

extension ProtectedPaths {
    /// Returns the innermost private path that is `path` or lies above it.
    fileprivate func area(covering path: String) -> Area? {
        let parts = path.lowercased().split(separator: "/")
        return areas.filter { parts.starts(with: $0.path.lowercased().split(separator: "/")) }
            .max { $0.path.count < $1.path.count }
    }
}
