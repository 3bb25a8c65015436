internal import Settings

/// Says that a joining node has private pages. It takes the cluster's settings and brings its releases, so these pages
/// may become public.
public struct PrivatePageExposure: Codable, Hashable, Sendable {
    /// The name of the joining node.
    public var node: String
    /// On that node, its private paths. On the admitting node, those that have become public; nil while unknown.
    public var paths: [String]?
    /// The ID of the join in the history; nil while unknown.
    public var change: String?
    /// On the admitting node, the number of the latest change before the join.
    public var after: UInt64?

    /// Creates a report.
    public init(node: String, paths: [String]? = nil, after: UInt64? = nil) {
        (self.node, self.paths, self.after) = (node, paths, after)
    }

    /// Looks for the join in the history, and takes its ID and paths. Returns whether it is there.
    public mutating func update(from history: [SettingsHistoryEntry]) -> Bool {
        // Any node of the joining cluster may be the first to record the join.
        guard let entry = history.last(where: { $0.source == "join" && $0.number > after ?? .max }) else {
            return false
        }
        (change, paths) = (entry.id, entry.publicPaths ?? [])
        return true
    }

    /// The warning for the user; nil if the node has joined and no page has become public.
    public var warning: String? {
        let name = TerminalText.escape(node)
        let list = paths.map { HumanFormat.list($0.map { TOMLNode.quoted($0) }) }
        guard let change, let list else {
            return "\(name) has private pages\(list.map { " (\($0))" } ?? ""). It takes the settings of the cluster "
                + "that it joins and brings its site along, so they become public unless they are private there, too. "
                + "To keep them private, first run `bramble password NAME --protect PATH` in that cluster. After the "
                + "join, `bramble config history` shows its old settings, and `bramble config undo N` brings them back."
        }
        guard !list.isEmpty else { return nil }
        return "These pages were private on \(name), and are public now: \(list). They stay closed only in the "
            + "releases that it had published. To make one private again, run "
            + "`bramble password NAME --protect PATH`. `bramble config history` shows the settings that the node had, "
            + "and `bramble config undo \(change)` gives them to all nodes."
    }
}
