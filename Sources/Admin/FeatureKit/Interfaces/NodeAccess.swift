package import ClusterState
internal import JobCoordination
package import NodeCore
package import Settings

/// This node and its settings at one moment.
package struct NodeView: Sendable {
    /// The settings in force.
    package let configuration: Configuration
    /// The state that the node thread has last published; nil while it starts.
    package let node: NodeSnapshot?

    package init(configuration: Configuration, node: NodeSnapshot?) {
        (self.configuration, self.node) = (configuration, node)
    }
}

/// Reads this node's state, and changes the shared records.
package protocol NodeAccess: Sendable {
    /// The current state. Doesn't block.
    var view: NodeView { get }

    /// Applies a change, and waits up to ten seconds until it is visible on this node. Returns false on timeout or
    /// cancellation.
    @discardableResult
    func update(_ change: @escaping @Sendable (inout RecordReplica) -> Void, until isApplied: (SharedRecords) -> Bool)
        async -> Bool

    /// Waits up to five seconds until the other live nodes have the same records.
    func waitForPeers() async
}

extension NodeAccess {
    /// The shared records as the node thread has last published them.
    package var records: SharedRecords { view.node?.records ?? SharedRecords() }

    /// Returns the value under one of `Job.stateKeys`. Reports use `SharedRecords.jobState` on their view.
    package func state(_ key: String) -> [UInt8]? { records.jobState(key) }

    /// Stores at most `JobState.maxByteCount` bytes on all nodes, under a key of at most 64 bytes. An equal value isn't
    /// written again. Returns whether this node has the value.
    @discardableResult
    package func setState(_ bytes: [UInt8], for key: String) async -> Bool {
        guard bytes.count <= JobState.maxByteCount else { return false }
        guard state(key) != bytes else { return true }
        let recordKey = RecordKey<JobState>(key)
        return await update(
            { $0.write(JobState(bytes, after: $0.records[recordKey]), to: recordKey) },
            until: { $0.jobState(key) == bytes })
    }
}
