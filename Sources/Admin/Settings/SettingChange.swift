/// A setting that differs after a reload.
public struct SettingChange: Hashable, Sendable, CustomStringConvertible {
    /// The key, such as `floating.interval`.
    public let path: String
    /// The previous value.
    public let oldValue: String
    /// The new value from the file.
    public let newValue: String
    /// Whether the change takes effect only after the daemon restarts.
    public let needsRestart: Bool

    /// `cluster.port: 7373 -> 7474 (needs a restart)`.
    public var description: String {
        "\(path): \(oldValue) -> \(newValue)" + (needsRestart ? " (needs a restart)" : "")
    }
}

extension Configuration {
    /// Returns the settings that differ in `newer`, in listing order.
    public func changes(to newer: Configuration) -> [SettingChange] {
        SettingDefinition.listed.compactMap { setting in
            var (old, new) = (setting.format(self) ?? "none", setting.format(newer) ?? "none")
            // The listing omits password hashes, the environment of apps and the options of virtual hosts.
            if old == new, setting.path == "protect", protect != newer.protect {
                (old, new) = ("old passwords", "new passwords")
            } else if old == new, setting.isSecret, setting.scope == .cluster, !setting.key.isEmpty,
                setting.differs(self, newer)
            {
                (old, new) = ("old secret", "new secret")
            } else if old == new,
                setting.path == "sites" && hosts != newer.hosts || setting.path == "app" && apps != newer.apps
                    || setting.path == "service" && services != newer.services
                    || setting.entries != nil && setting.differs(self, newer)
            {
                (old, new) = ("old settings", "new settings")
            }
            guard old != new else { return nil }
            return SettingChange(
                path: setting.listedPath, oldValue: old, newValue: new, needsRestart: setting.needsRestart)
        }
    }

    /// Returns a copy that has the values of `newer` for all settings that need no restart.
    public func withReloadableSettings(of newer: Configuration) -> Configuration {
        var result = self
        for setting in SettingDefinition.all where !setting.needsRestart { setting.copy?(&result, newer) }
        return result
    }
}
