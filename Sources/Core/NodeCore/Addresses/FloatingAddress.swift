public import Wire

/// A virtual IP address on the LAN, held by whichever healthy node is Active for its virtual router.
public struct FloatingAddress: Hashable, Sendable {
    /// The address itself.
    public let ip: IPAddress
    /// The VRID of its virtual router (RFC 9568 §5.2.3), 1 to 255.
    public let virtualRouterID: UInt8

    /// Creates a floating address in the virtual router with the given VRID.
    public init(ip: IPAddress, virtualRouterID: UInt8) {
        self.ip = ip
        self.virtualRouterID = virtualRouterID
    }

    /// Whether both addresses belong to one virtual router. VRIDs are scoped per IP version (RFC 9568 §5.2.3).
    func sharesRouter(with other: FloatingAddress) -> Bool {
        virtualRouterID == other.virtualRouterID && ip.isIPv4 == other.ip.isIPv4
    }
}
