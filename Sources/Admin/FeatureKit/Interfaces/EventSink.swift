package import ControlAPI

/// Adds events to the cluster's event log.
package protocol EventSink: Sendable {
    /// Adds an event of this node, which all nodes get. Doesn't block.
    /// - Parameter text: Full sentences without secrets. It is escaped, and cut to 255 bytes.
    func record(_ kind: ClusterEvent.Kind, _ text: String, level: ClusterEvent.Level)
    /// Adds an event that every node sees. `key` must be the same on all of them, and different for each event.
    func observe(_ kind: ClusterEvent.Kind, _ text: String, level: ClusterEvent.Level, key: String)
}
