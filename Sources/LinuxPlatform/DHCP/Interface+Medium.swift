internal import Glibc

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

    /// The physical type of the link, read from sysfs.
    public var medium: Medium {
        let path = "/sys/class/net/\(name)"
        if access(path + "/phy80211", F_OK) == 0 || access(path + "/wireless", F_OK) == 0 { return .wireless }
        return access(path + "/device", F_OK) == 0 ? .wired : .virtual
    }
}
