internal import Glibc
public import Wire

/// Resets the connections that local programs have opened to a floating address while this machine had it.
///
/// Their source is that address too, so without it their sockets can't send, and hang. Raspberry Pi's kernel lacks
/// `SOCK_DESTROY`. So the address returns for a moment, on the loopback interface and without ARP. Each socket is then
/// made to send an ACK, which the packet filter answers with a reset.
public enum StrandedConnections {
    private static let maxRounds = 10

    /// Blocks for up to 100 ms if there are any. Does nothing while the machine has the address.
    /// - Parameter table: A name for temporary tables, which is unique on this machine.
    public static func reset(to ip: IPAddress, ports: Set<UInt16>, filter: Nftables, table: String) throws {
        func clients() throws(SystemError) -> [(local: SocketAddress, peer: SocketAddress)] {
            try SocketDiagnostics.activeEndpoints(at: [ip], ports: nil).filter {
                $0.peer.ip == ip && ports.contains($0.peer.port)
            }
        }
        guard let loopback = FloatingAddresses.loopbackIndex, try clients().isEmpty == false,
            try InterfaceList.current().flatMap(\.addresses).allSatisfy({ $0.ip != ip })
        else { return }
        let (family, addresses, injector) = (ip.isIPv4 ? "ip" : "ip6", try FloatingAddresses(), try TCPInjector())
        let own = "\(family) saddr \(ip) \(family) daddr \(ip)"
        var tables = [
            "\(family) \(table)": """
            chain out { type filter hook output priority -310; \(own) meta l4proto tcp notrack; \
            \(own) meta mark != \(TCPInjector.mark) tcp flags & rst == 0 reject with tcp reset; }
            """
        ]
        if ip.isIPv4 {
            tables["arp \(table)"] = "chain in { type filter hook input priority 0; arp daddr ip \(ip) drop; }"
        }
        try filter.run(tables.map { "table \($0) { flags owner; \($1)\n}\n" }.joined())
        defer {
            _ = addresses.release(ip, on: loopback)
            _ = try? filter.run(tables.keys.map { "delete table \($0)\n" }.joined())
        }
        if let error = addresses.claim(ip, on: loopback, validFor: 1) { throw error }
        for _ in 0..<maxRounds {
            let remaining = try clients()
            if remaining.isEmpty { return }
            for (local, peer) in remaining { injector.tickle(local, from: peer) }
            usleep(10_000)
        }
    }
}
