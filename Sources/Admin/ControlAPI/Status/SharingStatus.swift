/// The state of load sharing: which nodes serve new connections to the floating addresses.
public struct SharingStatus: Codable, Hashable, Sendable {
    /// One node's share of the load.
    public struct NodeShare: Codable, Hashable, Sendable {
        /// The node ID.
        public var id: String
        /// The node's name.
        public var name: String
        /// The node's fraction of new connections, from 0 to 1.
        public var share: Double

        /// Creates a share.
        public init(id: String, name: String, share: Double) { (self.id, self.name, self.share) = (id, name, share) }
    }

    /// The nodes that share the load; empty while only the leader serves.
    public var nodes: [NodeShare]
    /// The reason why this node serves only while it is the leader; nil if it takes part in load sharing.
    public var problem: String?

    /// Creates a load sharing status.
    public init(nodes: [NodeShare], problem: String? = nil) { (self.nodes, self.problem) = (nodes, problem) }

    /// A one-line summary for display.
    public var text: String {
        if let problem { return "this node only while it leads: \(problem)" }
        let parts = nodes.filter { $0.share > 0 }.map { "\($0.name) \(Int(($0.share * 100).rounded())) %" }
        return parts.count > 1 ? parts.joined(separator: ", ") : "only the leader"
    }
}
