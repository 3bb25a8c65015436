package import Wire

/// A job's restart of one node after the other, which the button and `bramble reboot` take into account.
package struct RollingRestart: Sendable {
    /// Whether it is making progress, so that no node may be switched off with its button.
    package let isRunning: Bool
    /// The nodes that are in the middle of their turn.
    package let busyNodes: Set<NodeID>

    package init(isRunning: Bool, busyNodes: Set<NodeID>) { (self.isRunning, self.busyNodes) = (isRunning, busyNodes) }
}
