public import Settings

/// The table of settings with the values in force on one node, from which forms are made. It has no secrets.
public struct SettingsTable: Codable, Hashable, Sendable {
    /// Describes a setting, or one key of a repeated section.
    public struct Field: Codable, Hashable, Sendable {
        /// The key in its section.
        public var key: String
        /// `boolean`, `integer`, `duration`, `size`, `choice`, `string`, `list`, `string_or_list`, `table` or `sections`.
        public var type: String
        /// The lowest value.
        public var min: String?
        /// The highest value.
        public var max: String?
        /// The values of a `choice`.
        public var choices: [String]?
        /// What it does, in Markdown.
        public var help: String
        /// The default; nil if there is none, or it is empty.
        public var defaultValue: JSONValue?
        /// The default in words, if it isn't a fixed value.
        public var defaultText: String?
        /// Whether `"<secret>"` stands for the value.
        public var secret: Bool
        /// Whether every entry of the repeated section must have it.
        public var required: Bool

        enum CodingKeys: String, CodingKey {
            case key, type, min, max, choices, help, secret, required
            case defaultValue = "default"
            case defaultText = "default_text"
        }
    }

    /// One row of the table.
    public struct Setting: Codable, Hashable, Sendable {
        /// The dotted key, or the name of a repeated section.
        public var path: String
        /// Its type and help.
        public var schema: Field
        /// The keys of a repeated section.
        public var fields: [Field]?
        /// The one of these keys that names an entry; nil if the section's header does.
        public var identity: String?
        /// The value in force. For a repeated section, it is an object with the entries by name.
        public var value: JSONValue?
        /// Whether nobody has set it.
        public var isDefault: Bool
        /// Whether it comes from this node's `bramble.toml`, and can only be changed there.
        public var isPerNode: Bool
        /// Whether a change needs a restart of the daemon.
        public var needsRestart: Bool
        /// Whether a wrong value can make the dashboard unreachable.
        public var canLockOut: Bool
        /// Why the stored value isn't in force; nil if it is.
        public var skipReason: String?

        enum CodingKeys: String, CodingKey {
            case path, schema, fields, identity, value
            case isDefault = "is_default"
            case isPerNode = "per_node"
            case needsRestart = "needs_restart"
            case canLockOut = "can_lock_out"
            case skipReason = "not_in_force"
        }
    }

    /// A change that is undone unless it is kept.
    public struct Provisional: Codable, Hashable, Sendable {
        /// The change's ID in the history.
        public var id: String
        /// The time until this node undoes it.
        public var secondsLeft: Int
        /// The settings that it has changed.
        public var paths: [String]

        enum CodingKeys: String, CodingKey {
            case id, paths
            case secondsLeft = "seconds_left"
        }

        /// Creates a report.
        public init(id: String, secondsLeft: Int, paths: [String]) {
            (self.id, self.secondsLeft, self.paths) = (id, secondsLeft, paths)
        }
    }

    /// The name of the node that has answered.
    public var node: String
    /// The number of the latest change, for ``SettingsUpdate/revision``.
    public var revision: UInt64
    /// All settings, in the order of the table.
    public var settings: [Setting]
    /// The cluster's settings that aren't at their defaults, as TOML.
    public var toml: String
    /// The change that waits to be kept.
    public var provisional: Provisional?
}

extension SettingsTable {
    /// Describes the settings of an editor.
    public init(_ editor: SettingsEditor, revision: UInt64, provisional: Provisional?) {
        let listing = editor.list(includingDefaults: true, includingNodeSettings: true) { _ in nil }
        let settings = SettingDefinition.all.map { definition in
            let (listed, node) = (listing.first { $0.path == definition.path }, try? editor.node(at: definition.path))
            var setting = Setting(
                path: definition.path, schema: Field(definition), value: node.map(JSONValue.init),
                isDefault: listed?.isDefault ?? true, isPerNode: definition.scope == .node || listed?.isLocal == true,
                needsRestart: definition.needsRestart, canLockOut: definition.canLockOut,
                skipReason: listed?.skipReason)
            if case .sections(_, let fields) = definition.type {
                (setting.fields, setting.identity) = (fields.map(Field.init), definition.identityField)
                setting.isDefault = node == .table([:])
            }
            return setting
        }
        self.init(
            node: editor.configuration.node.name, revision: revision, settings: settings,
            toml: editor.render(includingDefaults: false, includingNodeSettings: false) { _ in nil },
            provisional: provisional)
    }
}

extension SettingsTable.Field {
    fileprivate init(_ row: SettingDefinition) {
        self.init(row.key, row.type, help: row.help, default: row.defaultValue, inWords: row.defaultDescription)
        secret = row.isSecret
    }

    fileprivate init(_ row: SettingField) {
        self.init(row.key, row.type, help: row.help, default: row.defaultValue, inWords: row.defaultDescription)
        (secret, required) = (row.isSecret, row.isRequired)
    }

    private init(_ key: String, _ type: SettingType, help: String, default line: String?, inWords: String?) {
        self.init(
            key: key, type: type.name, min: type.limits?.min, max: type.limits?.max, help: help,
            defaultValue: line.flatMap(TOMLNode.init(line:)).map(JSONValue.init), defaultText: inWords, secret: false,
            required: false)
        if case .choice(let values) = type { choices = values }
    }
}
