internal import DHCP
internal import NodeCore
internal import VRRP
internal import Wire

/// Detects a change of the leased address, also across a restart.
struct LeaseChangeDetector {
    /// The leased address that was last held or stored.
    var last: IPAddress?

    /// Returns the event's text if this node is the first holder of a new address.
    mutating func update(_ node: NodeSnapshot) -> String? {
        guard case .leased(let lease)? = node.lease?.phase else {
            last = node.lease == nil ? nil : node.lease?.previousAddress ?? last
            return nil
        }
        let ip = IPAddress.v4(lease.address)
        guard let held = node.floatingAddresses.first(where: { $0.address.ip == ip && $0.isHeld }) else { return nil }
        defer { last = ip }
        guard let old = last, old != ip, held.state == .active else { return nil }
        return "The cluster's address has changed from \(old) to \(ip). Update port forwards that you made by hand."
    }
}
