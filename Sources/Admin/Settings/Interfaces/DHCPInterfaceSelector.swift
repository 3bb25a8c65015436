public import LinuxPlatform
internal import Wire

/// Selects the interface on which the cluster leases its address by DHCP.
public enum DHCPInterfaceSelector {
    /// Returns the best interface with a link and an IPv4 subnet, considering only `name` if given. Prefers wired, then
    /// wireless, then virtual, because a container bridge has no DHCP server. A bridge or VLAN in a wireless
    /// interface's subnet is a cable to the same LAN, and takes its place.
    public static func choose(named name: String?, among interfaces: [Interface]) -> Interface? {
        let eligible = interfaces.filter { interface in
            interface.isRunning && interface.mac != nil && !networks(of: interface).isEmpty
                && (name == nil || name == interface.name)
        }
        let best = eligible.min { ($0.medium, $0.index) < ($1.medium, $1.index) }
        return best?.wiredAlternative(in: eligible) ?? best
    }

    /// Returns the interface's own IPv4 addresses (`number`, with host bits) and their prefix lengths. Host addresses
    /// (/32) and link-local addresses (169.254.0.0/16) are left out.
    public static func networks(of interface: Interface) -> [(number: UInt32, prefix: UInt8)] {
        interface.addresses.compactMap { address in
            guard case .v4(let number) = address.ip, !address.isHostAddress, number >> 16 != 0xA9FE else { return nil }
            return (number, UInt8(clamping: address.prefix))
        }
    }
}
