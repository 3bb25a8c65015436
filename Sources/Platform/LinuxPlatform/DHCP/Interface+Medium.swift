internal import Glibc
internal import Wire

extension Interface {
    /// The physical type of a link.
    public enum Medium: Int, Comparable, Sendable {
        /// A wired NIC.
        case wired
        /// A wireless NIC. Its access point rejects frames from any MAC address but the NIC's own.
        case wireless
        /// A software device: a bridge, a VLAN or a tunnel.
        case virtual

        /// Orders wired before wireless before virtual.
        public static func < (lhs: Medium, rhs: Medium) -> Bool { lhs.rawValue < rhs.rawValue }
    }

    /// For a wireless interface, the running interface that reaches one of its subnets without a radio; otherwise nil.
    public func wiredAlternative(in interfaces: [Interface]) -> Interface? {
        guard medium == .wireless else { return nil }
        return interfaces.first { $0.medium != .wireless && $0.isRunning && !addresses(inSubnetsOf: $0).isEmpty }
    }

    /// This interface's own addresses that are also in a subnet of `other`, without link-local ones.
    public func addresses(inSubnetsOf other: Interface) -> [Address] {
        addresses.filter { !$0.isHostAddress && !$0.ip.isLinkLocal && other.prefixLength(containing: $0.ip) != nil }
    }

    /// Reads the physical type of the link from sysfs.
    func readMedium() -> Medium {
        let path = "/sys/class/net/\(name)"
        if access(path + "/phy80211", F_OK) == 0 || access(path + "/wireless", F_OK) == 0 { return .wireless }
        return access(path + "/device", F_OK) == 0 ? .wired : .virtual
    }
}
