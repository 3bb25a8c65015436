internal import LinuxPlatform
internal import Wire

/// Chooses the IPv6 address at which visitors reach the home. IPv6 has no NAT, so nobody has to be asked.
enum IPv6Selection {
    /// Returns a public floating address of the network's prefix, or else a stable address of this node.
    /// - Parameter listening: The addresses that the web server listens on; empty for all.
    static func address(floating: [IPAddress], interfaces: [Interface], listening: [IPAddress]) -> IPAddress? {
        func isUsable(_ ip: IPAddress) -> Bool {
            !ip.isIPv4 && ip.isPublic && (listening.isEmpty || listening.contains(ip) || listening.contains(.v6(0, 0)))
        }
        // The kernel lists the newest address first, which after a change of the prefix is the one that works.
        let own = interfaces.filter { $0.isRunning && $0.supportsGossip }.flatMap(\.addresses).filter {
            !$0.isDeprecated && !$0.isTentative && !floating.contains($0.ip)
        }
        let onLink = floating.first { ip in
            isUsable(ip) && own.contains { $0.ip.matches(ip, prefix: min($0.prefix, 64)) }
        }
        return onLink ?? own.first { isUsable($0.ip) && !$0.isTemporary }?.ip
    }
}
