/// What the page `/.bramble/` shows. All texts are plain, and are escaped when the page is rendered.
public struct ClusterOverview: Hashable, Sendable {
    /// How well a node or app is, which selects its colour.
    public enum Condition: String, Hashable, Sendable { case good, warning, bad }

    /// A node or an app.
    public struct Item: Hashable, Sendable {
        let name: String
        let state: String
        let condition: Condition
        let details: [String]

        /// Creates an item. `state` is a word or two, and each detail is a line.
        public init(name: String, state: String, condition: Condition, details: [String]) {
            (self.name, self.state, self.condition, self.details) = (name, state, condition, details)
        }
    }

    /// The problems and the advice, in full sentences.
    public var warnings: [String]
    /// Whether there is at most advice.
    public var isWell: Bool
    /// A sentence about the nodes and their addresses.
    public var summary = ""
    /// The members of the cluster.
    public var nodes: [Item] = []
    /// The apps.
    public var apps: [Item] = []

    /// Creates an overview without nodes and apps.
    public init(warnings: [String] = []) { (self.warnings, isWell) = (warnings, warnings.isEmpty) }
}
