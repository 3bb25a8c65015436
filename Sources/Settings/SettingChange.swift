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

    /// `http.port: 80 -> 8080 (needs a restart)`.
    public var description: String {
        "\(path): \(oldValue) -> \(newValue)" + (needsRestart ? " (needs a restart)" : "")
    }
}

extension Configuration {
    /// Returns the settings that differ in `newer`, in the order of the documentation.
    public func changes(to newer: Configuration) -> [SettingChange] {
        let before = Dictionary(uniqueKeysWithValues: settings.map { ($0.path, $0.value) })
        let after = Dictionary(uniqueKeysWithValues: newer.settings.map { ($0.path, $0.value) })
        // Either side may omit an unset setting, such as `floating.interface`.
        let all = before.count > after.count ? settings : newer.settings
        return all.compactMap { setting in
            if setting.path == "protect", protect != newer.protect, before["protect"] == after["protect"] {
                return SettingChange(
                    path: "protect", oldValue: "old passwords", newValue: "new passwords", needsRestart: false)
            }
            if setting.path == "sites", hosts != newer.hosts, before["sites"] == after["sites"] {
                return SettingChange(
                    path: "sites", oldValue: "old settings", newValue: "new settings", needsRestart: false)
            }
            guard before[setting.path] != after[setting.path] else { return nil }
            return SettingChange(
                path: setting.path, oldValue: before[setting.path] ?? "none", newValue: after[setting.path] ?? "none",
                needsRestart: setting.needsRestart)
        }
    }
}
