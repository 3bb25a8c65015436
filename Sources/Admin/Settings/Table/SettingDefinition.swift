package import Registry

/// One row of the settings table: what a setting is, how it is read and listed, and how it is documented.
public struct SettingDefinition: Sendable {
    /// Whether a setting applies to one node or to the whole cluster.
    public enum Scope: Hashable, Sendable {
        /// One machine, or what that machine needs to find the others.
        case node
        /// The cluster as a whole.
        case cluster
    }

    /// Which linked homes have the same value of a setting with cluster scope.
    public enum Crossing: Hashable, Sendable {
        /// Each home has its own value.
        case never
        /// All linked homes.
        case always
        /// All linked homes, except those that only follow and were invited without credentials.
        case credential
    }

    /// A flag of a setting. Without flags, a setting has cluster scope, isn't secret and needs a restart.
    /// `mustMatch` marks a setting with node scope that is nevertheless the same on all nodes.
    /// `crosses` and `credential` select a ``Crossing``. A linked home can set such a setting, so it must not name a
    /// file, or a command that runs outside the apps' sandbox.
    /// `locksOut` marks a setting whose wrong value can make the dashboard unreachable.
    package enum Trait { case node, mustMatch, secret, reloadable, crosses, credential, locksOut }

    /// The section and key, such as `floating.interval`; only the name for repeated sections, such as `app`.
    public let path: String
    /// A second key for the same setting, such as `keys` for `key`. A file may have only one of the two.
    public let alternativeKey: String?
    /// The type of the value.
    public let type: SettingType
    /// Whether the setting belongs to the node or to the cluster.
    public let scope: Scope
    /// Whether the setting describes one machine, so that each node may have its own value.
    public let mayDiffer: Bool
    /// Which linked homes have the same value.
    public let crossing: Crossing
    /// Whether the value must never be displayed.
    public let isSecret: Bool
    /// Whether a change takes effect only after the daemon restarts.
    public let needsRestart: Bool
    /// Whether a wrong value can make the dashboard unreachable, so that a change from there is provisional.
    public let canLockOut: Bool
    /// What the setting does, in Markdown, with links relative to `docs/`.
    public let help: String
    /// The default in words, such as "the host name"; nil if `defaultValue` is clear enough.
    public let defaultDescription: String?
    /// The comment in the shipped `bramble.toml`; nil if the comment of the setting above it covers this one, too.
    let comment: String?
    /// The value in the shipped `bramble.toml`; nil to show the default.
    let example: String?
    /// The path in listings and change reports, which is usually `path`.
    let listedPath: String
    /// Reads the setting into a configuration that already has the settings of all earlier rows.
    let read: @Sendable (inout Configuration, inout SettingReader) -> Void
    /// Returns the value in TOML syntax, without revealing a secret; nil to omit it from listings.
    let format: @Sendable (Configuration) -> String?
    /// Copies the value from the second configuration into the first. Every reloadable setting has this.
    let copy: Copy?
    /// What else its owner declares about it.
    package var rules = SettingRules()
    /// For a feature's repeated section: how its entries are stored and ordered.
    var entries: EntryRules?

    package typealias Copy = @Sendable (inout Configuration, Configuration) -> Void

    /// The name of the section, such as `floating`.
    public var section: String { String(path.prefix { $0 != "." }) }

    /// The key in the section, such as `interval`; empty for repeated sections.
    public var key: String { String(path.drop { $0 != "." }.dropFirst()) }

    /// The key that names an entry of a repeated section; nil for other rows, and if the section's header does.
    public var identityField: String? { path == "protect" ? "path" : EntryKind(rawValue: path)?.identityField }

    /// The default in TOML syntax, from the initial value of the property; nil if it is unset or empty.
    public var defaultValue: String? { format(Configuration(nodeName: "")).flatMap(TOMLNode.nonEmpty) }

    /// Defines a setting that is stored in one property. `validate` runs directly after it is read.
    package init<Value>(
        _ path: String, _ property: any WritableKeyPath<Configuration, Value> & Sendable, _ codec: SettingCodec<Value>,
        _ traits: Set<Trait> = [], validate: (@Sendable (Configuration, inout SettingReader) -> Void)? = nil,
        defaultDescription: String? = nil, example: String? = nil, help: String, comment: String? = nil
    ) {
        let (section, key) = (String(path.prefix { $0 != "." }), String(path.drop { $0 != "." }.dropFirst()))
        self.init(
            path, codec.type, traits,
            read: { configuration, reader in
                let value = codec.read(&reader, section, key, traits.contains(.secret))
                if let value { configuration[keyPath: property] = value }
                validate?(configuration, &reader)
            },
            format: { codec.format($0[keyPath: property]) }, copy: { $0[keyPath: property] = $1[keyPath: property] },
            defaultDescription: defaultDescription, example: example,
            help: help, comment: comment)
    }

    /// Defines a setting that has several keys or properties, or whose meaning depends on another setting.
    package init(
        _ path: String, _ type: SettingType, _ traits: Set<Trait> = [], alternativeKey: String? = nil,
        listedAs listedPath: String? = nil,
        read: @escaping @Sendable (inout Configuration, inout SettingReader) -> Void,
        format: @escaping @Sendable (Configuration) -> String?, copy: Copy? = nil,
        defaultDescription: String? = nil, example: String? = nil, help: String, comment: String? = nil
    ) {
        (self.path, self.alternativeKey, self.listedPath, self.type) = (path, alternativeKey, listedPath ?? path, type)
        scope = traits.contains(.node) ? .node : .cluster
        mayDiffer = scope == .node && !traits.contains(.mustMatch)
        crossing = traits.contains(.credential) ? .credential : traits.contains(.crosses) ? .always : .never
        (isSecret, needsRestart) = (traits.contains(.secret), !traits.contains(.reloadable))
        canLockOut = traits.contains(.locksOut)
        (self.read, self.format, self.copy) = (read, format, copy)
        (self.defaultDescription, self.example, self.help, self.comment) = (defaultDescription, example, help, comment)
    }
}

extension SettingDefinition {
    /// The rows that the features declare.
    package static let features = FeatureRegistry<Self>()

    /// The settings table. Settings are read in this order, and messages name them in this order.
    public static let all: [SettingDefinition] = features.elements.reduce(
        Array([cluster, node, floating, site, git, http, https, dashboard, routing, lights, log].joined())
    ) { table, row in
        table.flatMap { $0.path == row.rules.successor ? [row, $0] : [$0] }
    }

    /// The table in the order of listings and change reports.
    static let listed = all.moving(["floating.interface"], before: "floating.mode")
        .moving(["http.show_status_to", "http.status_names"], before: "http.trusted_proxies")
}

extension [SettingDefinition] {
    /// Returns the settings with those at `paths` placed, in that order, directly before the one at `anchor`.
    func moving(_ paths: [String], before anchor: String) -> [SettingDefinition] {
        let moved = paths.compactMap { path in first { $0.path == path } }
        return filter { !paths.contains($0.path) }.flatMap { $0.path == anchor ? moved + [$0] : [$0] }
    }
}
