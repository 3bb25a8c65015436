internal import DHCP
package import NodeCore
package import Wire

extension NodeSnapshot {
    /// The floating address that the cluster has leased by DHCP; nil while it has none.
    package var leasedAddress: IPAddress? {
        guard case .leased(let lease)? = lease?.phase else { return nil }
        return .v4(lease.address)
    }
}
