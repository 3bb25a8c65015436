public import Wire

/// The pairing state that a node keeps on disk.
public struct PairingRecord: Hashable, Sendable {
    /// Whether nodes join the group automatically.
    public enum State: String, Hashable, Sendable, CaseIterable {
        /// The pairing window is open: open groups merge automatically.
        case open
        /// The window closed without finding another node. A group may still admit this node.
        case alone
        /// The group is complete. New nodes need an operator's approval.
        case closed
    }

    /// The number of the node's group, which initially contains only this node.
    public var group: UInt64
    /// The cluster key of the group.
    public var key: ClusterKey
    /// Whether the group is open to new nodes.
    public var state: State
    /// Whether the group has closed at least once with this node in it. The node then never leaves for an open group,
    /// and open groups join it regardless of group numbers.
    public var isEstablished: Bool
    /// Whether the node has had peers in this group. If it restarts while open, it waits for them before it joins
    /// another.
    public var hasMetOthers = false
    /// Whether the key came from the configuration. If the key later disappears from the file, the node stays in its
    /// cluster.
    public var isConfigured = false
    /// Whether the group has formed next to another cluster and is unused, so that its nodes still request admission.
    public var isProvisional = false

    /// Creates a record.
    public init(group: UInt64, key: ClusterKey, state: State, isEstablished: Bool = false) {
        self.group = group
        self.key = key
        self.state = state
        self.isEstablished = isEstablished
    }

    /// Creates a closed, established group for this key, without any pairing.
    public init(complete key: ClusterKey) {
        self.init(group: UInt64(key.hint), key: key, state: .closed, isEstablished: true)
    }

    /// Creates the record for a node whose key comes from the configuration.
    public init(configured key: ClusterKey) {
        self.init(complete: key)
        isConfigured = true
    }

    /// Creates the record for a new node: an open group of one, with a fresh key.
    public init(using random: inout some RandomNumberGenerator) {
        self.init(group: random.next(), key: ClusterKey(using: &random), state: .open)
    }
}
