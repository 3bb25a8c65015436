public import ClusterState
public import Settings

/// The result of `bramble config show`. Like all reports about settings, it has no secrets.
public struct SettingsListing: Codable, Hashable, Sendable {
    /// The settings as a TOML document that `bramble config apply` accepts.
    public var toml: String
    /// The same settings, one by one.
    public var settings: [ListedSetting]
    /// A message for each line of this node's file whose value isn't the cluster's.
    public var outOfDateLines: [String]

    enum CodingKeys: String, CodingKey {
        case toml, settings
        case outOfDateLines = "out_of_date"
    }

    /// Creates a listing.
    public init(toml: String, settings: [ListedSetting], outOfDateLines: [String]) {
        (self.toml, self.settings, self.outOfDateLines) = (toml, settings, outOfDateLines)
    }
}

/// The result of `bramble config get`.
public struct SettingValueReport: Codable, Hashable, Sendable {
    /// The path, as it was requested.
    public var path: String
    /// The value; null if the setting has none.
    public var value: JSONValue
    /// The value for a shell: text without quotes, anything else as one line of TOML, and empty if there is none.
    public var text: String

    /// Creates the report of a value.
    public init(path: String, _ node: TOMLNode?) {
        (self.path, value) = (path, node.map(JSONValue.init) ?? .null)
        text = if case .string(let text)? = node { text } else { node?.line ?? "" }
    }
}

/// One setting's values before and after a change, each as one line of TOML. Two secrets look the same.
public struct SettingDifference: Codable, Hashable, Sendable {
    /// The dotted key.
    public var path: String
    /// The value before: the default if it wasn't set, or `none` if there is no default.
    public var before: String
    /// The value after.
    public var after: String
    /// True if a concurrent change of the same setting won; nil otherwise.
    public var lost: Bool?

    /// Creates a difference.
    public init(path: String, before: String, after: String, lost: Bool? = nil) {
        (self.path, self.before, self.after, self.lost) = (path, before, after, lost)
    }

    /// Creates the difference between two stored values, with their secrets masked.
    public init(_ key: SettingKey, from before: String?, to after: String?, hasLost: Bool = false) {
        self.init(
            path: key.description, before: SettingsEditor.display(before, of: key),
            after: SettingsEditor.display(after, of: key), lost: hasLost ? true : nil)
    }
}

/// One change in `bramble config history`.
public struct SettingsHistoryEntry: Codable, Hashable, Sendable {
    /// What `diff` and `undo` take: the number, with a suffix if concurrent changes share it, such as `12-a3f1`.
    public var id: String
    /// The number of the change.
    public var number: UInt64
    /// Seconds since 1970; nil if the node's clock wasn't set.
    public var time: UInt64?
    /// The name of the node that made the change.
    public var node: String
    /// `command`, `file`, `first_file`, `join` or `conflict`.
    public var source: String
    /// What changed. For a join, `before` is what the node had, and `after` is the cluster's value that it took.
    public var differences: [SettingDifference]
    /// Why the change was undone automatically, starting with the name of a node; nil if it wasn't.
    public var undoReason: String?
    /// For a join: the paths that were private on the node and are public now; nil if there are none.
    public var publicPaths: [String]?

    enum CodingKeys: String, CodingKey {
        case id, number, time, node, source, differences
        case undoReason = "undone"
        case publicPaths = "public_paths"
    }

    /// Creates an entry.
    public init(
        id: String, number: UInt64, time: UInt64?, node: String, source: String, differences: [SettingDifference]
    ) {
        (self.id, self.number, self.time, self.node) = (id, number, time, node)
        (self.source, self.differences) = (source, differences)
    }
}

/// What a command has changed in the settings. For `diff` and a dry run, it has only differences and notes.
public struct SettingsChangeReport: Codable, Hashable, Sendable {
    /// The names of the nodes, by whether they have the change.
    public struct Nodes: Codable, Hashable, Sendable {
        /// The change is in force on these. They include the node that ran the command.
        public var applied: [String]
        /// These get it when they return.
        public var off: [String]
        /// These are there, but didn't confirm it in time.
        public var unconfirmed: [String]
        /// These run a version that doesn't get the cluster's settings.
        public var older: [String]
        /// The node in `applied` that has the change only in memory, because its card has failed.
        public var unsaved: String?

        /// Creates the lists.
        public init(applied: [String] = [], off: [String] = [], unconfirmed: [String] = [], older: [String] = []) {
            (self.applied, self.off, self.unconfirmed, self.older) = (applied, off, unconfirmed, older)
        }
    }

    /// The change's ID in the history; nil if no value changed.
    public var id: String?
    /// The settings that differ.
    public var differences: [SettingDifference]
    /// What else the person should know, in full sentences, such as that a path became public.
    public var notes: [String]
    /// Where the change is in force; nil if nothing was sent to the nodes.
    public var nodes: Nodes?
    /// The seconds after which the change is undone unless it is kept; nil if it stays.
    public var undoAfter: UInt16?

    enum CodingKeys: String, CodingKey {
        case id, differences, notes, nodes
        case undoAfter = "undo_after"
    }

    /// Creates a report.
    public init(id: String? = nil, differences: [SettingDifference], notes: [String] = [], nodes: Nodes? = nil) {
        (self.id, self.differences, self.notes, self.nodes) = (id, differences, notes, nodes)
    }
}
