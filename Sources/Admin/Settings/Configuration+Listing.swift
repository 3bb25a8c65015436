internal import Registry

/// One setting and its value, formatted as in the file.
public struct ConfigurationSetting: Hashable, Sendable {
    /// The key, such as `floating.interval`.
    public let path: String
    /// The value in TOML syntax. Cluster keys are replaced by their fingerprints.
    public let value: String
    /// Whether a change takes effect only after the daemon restarts.
    public let needsRestart: Bool
}

extension Configuration {
    /// Whether a feature's setting with node scope differs from its default.
    public var hasLocalFeatureSettings: Bool {
        SettingDefinition.features.elements.contains { $0.scope == .node && $0.differs(self, Self(nodeName: "")) }
    }

    /// Every setting that has a value, in listing order.
    public var settings: [ConfigurationSetting] {
        SettingDefinition.listed.compactMap { setting in
            setting.format(self).map {
                ConfigurationSetting(path: setting.listedPath, value: $0, needsRestart: setting.needsRestart)
            }
        }
    }
}
