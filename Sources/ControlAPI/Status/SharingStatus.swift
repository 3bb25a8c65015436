/// Who answers new visitors at the floating addresses.
public struct SharingStatus: Codable, Hashable, Sendable {
    /// A node's part in that.
    public struct NodeShare: Codable, Hashable, Sendable {
        /// The node ID.
        public var id: String
        /// The node's name.
        public var name: String
        /// Which part of the new connections it gets, from 0 to 1.
        public var share: Double

        /// All of it.
        public init(id: String, name: String, share: Double) { (self.id, self.name, self.share) = (id, name, share) }
    }

    /// The nodes that answer; empty while only the leader does.
    public var nodes: [NodeShare]
    /// Why this node answers only while it leads; nil if it always does.
    public var problem: String?

    /// All of it.
    public init(nodes: [NodeShare], problem: String? = nil) { (self.nodes, self.problem) = (nodes, problem) }

    /// For people.
    public var text: String {
        if let problem { return "this node only while it leads: \(problem)" }
        let parts = nodes.filter { $0.share > 0 }.map { "\($0.name) \(Int(($0.share * 100).rounded())) %" }
        return parts.count > 1 ? parts.joined(separator: ", ") : "only the leader"
    }
}
