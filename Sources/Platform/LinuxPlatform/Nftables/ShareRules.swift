public import Wire

/// The nftables rules that spread connections to the floating addresses across nodes.
///
/// All packets arrive at the *holder*, the node that has the address. It hashes the client to a bucket (*slot*), and
/// forwards the packet to that slot's *owner*. A node that does not know the packet's connection forwards it to the
/// next node in a fixed order (the *ring*). `SharePlan` computes the assignment; this type implements it in the kernel:
///
/// - The slot is a hash of the client's address, and optionally its port, that is the same on every node.
/// - Packets are forwarded at the network layer (`dup`), so the kernel resolves the MAC address and decrements the TTL.
/// - A socket lookup (`socket`) decides whether a connection is local, so no per-connection state is needed.
/// - Packets that stay are marked for `MarkedRoutes`, because only the holder has the address. The web server's sockets
///   are recognized by IP_TRANSPARENT.
///
/// The rules outlive the process, so that during a restart new connections go to the next node instead of being
/// refused. `removalCommands(port:)` removes them.
public struct ShareRules: Hashable, Sendable {
    /// A node, identified by the addresses that its packets are forwarded to.
    public struct NextHop: Hashable, Sendable {
        let ipv4: IPAddress?
        let ipv6: IPAddress?

        /// Creates a next hop with an IPv4 address, an IPv6 address, or both.
        public init(ipv4: IPAddress?, ipv6: IPAddress?) { (self.ipv4, self.ipv6) = (ipv4, ipv6) }

        func address(ipv4 isIPv4: Bool) -> IPAddress? { isIPv4 ? ipv4 : ipv6 }
    }

    /// A set of TCP ports that the same nodes serve.
    public struct PortGroup: Hashable, Sendable {
        /// The ports on the floating addresses.
        public var ports: [UInt16]
        /// The port that the service listens on at its nodes; nil for the web server, which every node runs.
        public var servicePort: UInt16?
        /// The indices in `nextHops` of the nodes that may have connections, in the order that unknown packets are
        /// forwarded.
        public var ring: [Int]
        /// The index in `nextHops` of each slot's owner; empty if no node serves the ports.
        public var owners: [Int]
        /// The addresses of the nodes that had the service until their machine was lost, a moment ago.
        public var lostProviders: [NextHop] = []

        /// Creates a port group.
        public init(ports: [UInt16], servicePort: UInt16? = nil, ring: [Int], owners: [Int]) {
            (self.ports, self.servicePort, self.ring, self.owners) = (ports, servicePort, ring, owners)
        }
    }

    /// The floating addresses.
    public var addresses: [IPAddress]
    /// The name of the interface that the floating addresses belong to.
    public var interfaceName: String
    /// The participating nodes, including this one.
    public var nextHops: [NextHop]
    /// The addresses of all nodes that connections may have been sent to, including departed ones.
    public var knownNodes: [IPAddress] = []
    /// This node's index in `nextHops`.
    public var ownIndex: Int
    /// The port groups that the nodes serve.
    public var groups: [PortGroup]
    /// Whether the hash includes the client's port, which spreads one client's connections across nodes.
    public var hashesClientPort = false
    /// The nodes that get new web connections instead of this one, as indices in `nextHops`. The first one that has an
    /// address of the packet's IP version is used. If there is none, this node accepts the connection.
    public var newConnectionTargets: [Int] = []
    /// Whether the rules report forwarded SYNs to `ForwardedSYNLog`, whose group is the gossip port.
    public var logsSYNs = false
    /// The TTL (or hop limit) of a packet that has reached its slot's owner.
    public var ownerTTL: UInt8

    let table: String
    let gossipPort: UInt16

    /// The UDP source port that marks a probe datagram, which another node sent from a floating address.
    ///
    /// The rules rewrite the probe's source, because the kernel would drop a packet from one of its own addresses.
    public static let probeSourcePort: UInt16 = 1

    /// Creates the rules for a node whose gossip uses `port`.
    public init(
        port: UInt16, addresses: [IPAddress], interfaceName: String, nextHops: [NextHop], ownIndex: Int,
        groups: [PortGroup], ownerTTL: UInt8
    ) {
        (gossipPort, table) = (port, Self.tableName(port))
        (self.addresses, self.interfaceName, self.nextHops, self.ownIndex) = (
            addresses, interfaceName, nextHops, ownIndex
        )
        (self.groups, self.ownerTTL) = (groups, ownerTTL)
    }

    private static func tableName(_ port: UInt16) -> String { "bramble-share-\(port)" }

    /// The commands that delete the tables if they exist, in one transaction.
    public static func removalCommands(port: UInt16) -> String {
        // Add each table first, because deleting a missing table is an error.
        ["ip", "ip6"].map { "add table \($0) \(tableName(port))\ndelete table \($0) \(tableName(port))\n" }.joined()
    }

    /// Whether an IPv4 or IPv6 table exists for this port.
    public static func hasTables(port: UInt16, in nftables: Nftables) throws(Nftables.Failure) -> Bool {
        try nftables.run("list tables\n").split(whereSeparator: \.isWhitespace).contains { $0 == tableName(port) }
    }

    /// The rules for each IP version that has floating addresses.
    private var families: [IPFamilyRules] {
        [true, false].filter { isIPv4 in addresses.contains { $0.isIPv4 == isIPv4 } }.map {
            IPFamilyRules(self, ipv4: $0)
        }
    }

    /// Whether these rules are still installed. Another program may have deleted or flushed a table.
    public func areInstalled(in nftables: Nftables) -> Bool {
        families.allSatisfy { (try? nftables.run("list chain \($0.family) \(table) keep\n"))?.contains("mark") == true }
    }

    /// The commands that replace the installed rules with these, in one transaction.
    public var commands: String { Self.removalCommands(port: gossipPort) + families.map(\.commands).joined() }

    /// The commands that make the installed rules keep the new web connections that they would forward to `node`. They
    /// take a twentieth of the time of new rules. Empty if the rules forward nothing to it.
    public func diversionCommands(from node: NextHop) -> String {
        guard let index = nextHops.firstIndex(of: node) else { return "" }
        return families.map { $0.diversionCommands(from: index) }.joined()
    }

    /// The commands that delete these rules' tables. Prepended to ``commands``, they fail the transaction if another
    /// program has already deleted a table.
    public var strictRemovalCommands: String { families.map { "delete table \($0.family) \(table)\n" }.joined() }
}
