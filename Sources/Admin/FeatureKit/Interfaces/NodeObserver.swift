package import NodeCore
package import Settings
package import Wire

/// A job that the node thread calls directly, for what must not wait or be skipped. Other jobs use `NodeChanges`.
///
/// The calls delay a takeover, so they must not block. Every requirement has a default that does nothing.
package protocol NodeObserver: Sendable {
    /// The node is about to put new settings in force. Their events follow.
    func nodeWillApply(_ configuration: Configuration)
    /// The node has logged an event.
    func node(_ id: NodeID, didLog event: Event)
    /// The node publishes its state.
    func nodeWillPublish(_ node: NodeSnapshot, addresses: [LocalFloatingAddress])
}

extension NodeObserver {
    package func nodeWillApply(_ configuration: Configuration) {}
    package func node(_ id: NodeID, didLog event: Event) {}
    package func nodeWillPublish(_ node: NodeSnapshot, addresses: [LocalFloatingAddress]) {}
}

/// A floating address on this machine.
package struct LocalFloatingAddress: Sendable {
    package let ip: IPAddress
    /// The index of the interface on its network; nil if there is none.
    package let interface: UInt32?
    /// Whether this node holds it.
    package let isHeld: Bool

    package init(_ ip: IPAddress, interface: UInt32?, isHeld: Bool) {
        (self.ip, self.interface, self.isHeld) = (ip, interface, isHeld)
    }
}
