internal import Wire

/// A system setting that sends traffic over Wi-Fi, although a cable leads to the same subnet.
public struct WiFiDetour: Sendable {
    /// The kind of setting.
    public enum Cause: Sendable {
        /// The preferred route to the subnet uses the radio.
        case route(isIPv4: Bool)
        /// The radio answers ARP requests for the cable's addresses.
        case arp
    }

    /// The name of the wireless interface.
    public let wifi: String
    /// The name of the wired interface.
    public let cable: String
    /// The kind of setting.
    public let cause: Cause

    /// Finds all detours. It makes system calls only for a radio that is in a cable's subnet.
    public static func find(in interfaces: [Interface]) -> [WiFiDetour] {
        interfaces.filter(\.isRunning).flatMap { wifi -> [WiFiDetour] in
            guard let cable = wifi.wiredAlternative(in: interfaces) else { return [] }
            var causes: [Cause] = []
            let addresses = wifi.addresses(inSubnetsOf: cable)
            if let address = addresses.first(where: { (try? RouteTable.interface(toSubnetOf: $0)) == wifi.index }) {
                causes.append(.route(isIPv4: address.ip.isIPv4))
            }
            // With arp_filter, only the interface of the preferred route answers.
            if addresses.contains(where: \.ip.isIPv4), isOff("arp_ignore", on: wifi), isOff("arp_filter", on: wifi) {
                causes.append(.arp)
            }
            return causes.map { WiFiDetour(wifi: wifi.name, cable: cable.name, cause: $0) }
        }
    }

    /// Whether an IPv4 sysctl is 0, both for the interface and for all.
    private static func isOff(_ key: String, on interface: Interface) -> Bool {
        ["all", interface.name].allSatisfy {
            (try? WholeFile.read("/proc/sys/net/ipv4/conf/\($0)/\(key)", limit: 16))?.first == UInt8(ascii: "0")
        }
    }
}
