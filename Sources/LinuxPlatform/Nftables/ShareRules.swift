public import Wire

/// What the packet filter does with packets to the floating addresses that several nodes answer for, as commands.
///
/// A packet of a client goes to the node that owns its slot. A node that gets one of a connection it doesn't know passes it on
/// to the next. What these words mean, `SharePlan` says; here stands how the kernel does it:
///
/// - Slots are a hash of the client's address and port, which is the same on each node.
/// - A packet is passed on at the network layer (`dup`), so the kernel finds the hardware address, and takes one off the TTL.
/// - Whether a connection is known, the kernel's own table of sockets says (`socket`). So nothing is remembered for it.
/// - What stays is marked, for only the holder's kernel knows the address as its own (`MarkedRoutes`). The sockets of the web
///   server are transparent ones, and by that told from others.
///
/// The rules don't end with the process: while it is being restarted, new connections go on to the next node instead of being
/// refused. `removal` removes them.
public struct ShareRules: Hashable, Sendable {
    /// A node, by the addresses that packets for it are passed to.
    public struct NextHop: Hashable, Sendable {
        let ipv4: IPAddress?
        let ipv6: IPAddress?

        /// A node with an address of either family, or of both.
        public init(ipv4: IPAddress?, ipv6: IPAddress?) { (self.ipv4, self.ipv6) = (ipv4, ipv6) }

        func address(ipv4 isIPv4: Bool) -> IPAddress? { isIPv4 ? ipv4 : ipv6 }
    }

    /// TCP ports that the same nodes answer at.
    public struct PortGroup: Hashable, Sendable {
        /// The ports at the floating addresses.
        public var ports: [UInt16]
        /// The port of a service, on the nodes that have it; nil for the web server, which every node has.
        public var servicePort: UInt16?
        /// The places of the nodes that connections may be on, in the order in which they pass on what they don't know.
        public var ring: [Int]
        /// The place of each slot's owner; none if nobody answers.
        public var owners: [Int]

        /// A group with all that is known of it.
        public init(ports: [UInt16], servicePort: UInt16? = nil, ring: [Int], owners: [Int]) {
            (self.ports, self.servicePort, self.ring, self.owners) = (ports, servicePort, ring, owners)
        }
    }

    /// The floating addresses.
    public var addresses: [IPAddress]
    /// The name of the interface that they belong on.
    public var interfaceName: String
    /// The nodes.
    public var nextHops: [NextHop]
    /// The addresses of all nodes that connections may have been sent to, also of those that are gone.
    public var knownNodes: [IPAddress] = []
    /// This node's place among them.
    public var ownIndex: Int
    /// What they answer.
    public var groups: [PortGroup]
    /// Whether each connection finds its node by itself, so that one visitor gets to many. Else a visitor's address decides alone.
    public var hashesClientPort = false
    /// The TTL (or hop limit) of a packet that has found its owner.
    public var ownerTTL: UInt8

    let table: String
    private let port: UInt16

    /// The UDP port that a datagram seems to come from which another node has sent from a floating address: so that the kernel takes
    /// it, which has that address itself.
    public static let probeSourcePort: UInt16 = 1

    /// Rules for the node whose gossip has this port.
    public init(
        port: UInt16, addresses: [IPAddress], interfaceName: String, nextHops: [NextHop], ownIndex: Int,
        groups: [PortGroup], ownerTTL: UInt8
    ) {
        (self.port, table) = (port, Self.tableName(port))
        (self.addresses, self.interfaceName, self.nextHops, self.ownIndex) = (
            addresses, interfaceName, nextHops, ownIndex
        )
        (self.groups, self.ownerTTL) = (groups, ownerTTL)
    }

    private static func tableName(_ port: UInt16) -> String { "bramble-share-\(port)" }

    /// Removes all rules, if there are any; one transaction.
    public static func removalCommands(port: UInt16) -> String {
        // To delete a table that isn't there is an error.
        ["ip", "ip6"].map { "add table \($0) \(tableName(port))\ndelete table \($0) \(tableName(port))\n" }.joined()
    }

    /// Whether there is a table of any version of IP.
    public static func hasTables(port: UInt16, in nftables: Nftables) throws(Nftables.Failure) -> Bool {
        try nftables.run("list tables\n").split(whereSeparator: \.isWhitespace).contains { $0 == tableName(port) }
    }

    /// The versions of IP that there are rules for.
    private var families: [IPFamilyRules] {
        [true, false].filter { isIPv4 in addresses.contains { $0.isIPv4 == isIPv4 } }.map {
            IPFamilyRules(self, ipv4: $0)
        }
    }

    /// Whether these rules are still there. Another program may have deleted a table, or flushed it.
    public func areInstalled(in nftables: Nftables) -> Bool {
        families.allSatisfy { (try? nftables.run("list chain \($0.family) \(table) keep\n"))?.contains("mark") == true }
    }

    /// Puts these rules in place of those that there are; one transaction.
    public var commands: String { Self.removalCommands(port: port) + families.map(\.commands).joined() }

    /// Deletes these rules' tables. Put before ``commands``, it makes the transaction fail if another program was first.
    public var strictRemovalCommands: String { families.map { "delete table \($0.family) \(table)\n" }.joined() }

    /// The UDP port of gossip.
    var gossipPort: UInt16 { port }
}

/// The rules for one version of IP.
struct IPFamilyRules {
    let rules: ShareRules
    let isIPv4: Bool
    let family: String
    let ttl: String
    /// The TTL up to which a packet comes from the holder's successor, which for a while sends all that it doesn't know to whoever had
    /// the address before (`HandoverRules`).
    private static let maxHandoverTTL: UInt8 = 2
    /// The floating addresses, as a set.
    let floatingSet: String
    /// The places of the other nodes that have an address of this version.
    let peerIndices: [Int]

    init(_ rules: ShareRules, ipv4 isIPv4: Bool) {
        (self.rules, self.isIPv4) = (rules, isIPv4)
        (family, ttl) = isIPv4 ? ("ip", "ip ttl") : ("ip6", "ip6 hoplimit")
        floatingSet = Self.setLiteral(rules.addresses.filter { $0.isIPv4 == isIPv4 })
        peerIndices = rules.nextHops.indices.filter {
            $0 != rules.ownIndex && rules.nextHops[$0].address(ipv4: isIPv4) != nil
        }
    }

    static func setLiteral(_ members: [some CustomStringConvertible]) -> String {
        "{ \(members.map(\.description).joined(separator: ", ")) }"
    }

    func address(_ index: Int) -> IPAddress? { rules.nextHops[index].address(ipv4: isIPv4) }

    var commands: String {
        var chains = [chain("keep", ["meta mark set \(MarkedRoutes.mark)", "accept"])]
        chains += peerIndices.map {
            chain("to-\($0)", ["dup to \(addressText($0)) device \"\(rules.interfaceName)\"", "drop"])
        }
        for (number, group) in rules.groups.enumerated() { chains += routingChains(group, number) }
        chains += serviceChains
        // Before the kernel begins to follow connections, which would be in two places.
        chains.append(
            preroutingChain(
                "entry", priority: -310, for: rules.groups.indices.filter { rules.groups[$0].servicePort == nil },
                icmpErrorRules + probeRules))
        // A chain can be named in a rule only when it is there.
        let names = chains.filter { !$0.isHook }.map { "add chain \(family) \(rules.table) \($0.name)\n" }
        return "add table \(family) \(rules.table)\n" + names.joined()
            + "table \(family) \(rules.table) {\n\(chains.map(\.text).joined())}\n"
    }

    private func addressText(_ index: Int) -> String { address(index)?.description ?? "" }

    /// Where packets come in that are for these groups.
    func preroutingChain(
        _ name: String, priority: Int, for groups: [Int], _ extraRules: [String] = []
    ) -> (name: String, text: String, isHook: Bool) {
        let ports = groups.map { number in
            "\(family) daddr \(floatingSet) tcp dport \(Self.setLiteral(rules.groups[number].ports)) goto arrived-\(number)"
        }
        return chain(
            name,
            [
                "type filter hook prerouting priority \(priority); policy accept;",
                "iifname != \"\(rules.interfaceName)\" accept",
            ] + ports + extraRules, isHook: true)
    }

    /// Word that a packet was too big, or couldn't be delivered, is for whoever sent that: all nodes hear it.
    private var icmpErrorRules: [String] {
        guard !peerIndices.isEmpty else { return [] }
        let kind =
            isIPv4 ? "icmp type destination-unreachable" : "icmpv6 type { destination-unreachable, packet-too-big }"
        let copies = peerIndices.map { "dup to \(addressText($0)) device \"\(rules.interfaceName)\"" }.joined(
            separator: " ")
        return [
            "\(family) daddr \(floatingSet) \(kind) \(ttl) > \(rules.ownerTTL) limit rate 500/second "
                + "\(ttl) set \(rules.ownerTTL + 1) \(copies)",
            "\(family) daddr \(floatingSet) \(kind) goto keep",
        ]
    }

    /// A node that wants to know whether the network lets it answer for an address sends a datagram from there to the holder.
    /// The holder answers in the same way. Both arrive as a visitor's packet does, for the floating address: some firewalls drop that.
    private var probeRules: [String] {
        guard let neighbour = peerIndices.first else { return [] }
        return [
            "\(family) saddr \(floatingSet) udp dport \(rules.gossipPort) udp sport set \(ShareRules.probeSourcePort) "
                + "\(family) daddr set \(family) saddr \(family) saddr set \(addressText(neighbour)) goto keep"
        ]
    }

    // MARK: - What the nodes answer

    private func routingChains(_ group: ShareRules.PortGroup, _ groupIndex: Int) -> [(
        name: String, text: String, isHook: Bool
    )] {
        let next = nextNode(in: group)
        let known =
            group.servicePort == nil
            ? [
                // One that begins a connection stays where the port is open, or where it has been before.
                "tcp flags & (syn | ack | rst | fin) == syn socket transparent 1 goto keep",
                // Only the open port knows it, and no connection.
                "socket wildcard 1 goto elsewhere-\(groupIndex)",
                "socket transparent 1 goto keep",
                "goto elsewhere-\(groupIndex)",
            ]
            : [
                // Its packets get another destination here, so the kernel follows its connections.
                "tcp flags & (syn | ack | rst | fin) == syn accept",
                "ct state established accept",
                "goto elsewhere-\(groupIndex)",
            ]
        let lastHopMatch = "\(ttl) <= \(rules.ownerTTL - UInt8(clamping: group.ring.count))"
        // The kernel has the last word where the port is open: it may have to do without a list of those who connect (SYN cookies).
        let listenerFallback = group.servicePort == nil ? ["\(lastHopMatch) socket wildcard 1 goto keep"] : []
        // The holder may know of a service here before these rules do. What is let in now would never get its other destination.
        let isServicePending = group.servicePort != nil && !group.ring.contains(rules.ownIndex)
        let arrived = [
            "\(ttl) <= \(Self.maxHandoverTTL) goto here-\(groupIndex)",
            "\(ttl) <= \(rules.ownerTTL) goto known-\(groupIndex)",
        ]
        return [
            chain(
                "arrived-\(groupIndex)", arrived + peerClientRules(groupIndex) + slotDispatchRules(group, groupIndex)),
            chain("here-\(groupIndex)", ["\(ttl) set \(rules.ownerTTL)", "goto known-\(groupIndex)"]),
            chain("known-\(groupIndex)", isServicePending ? ["drop"] : known),
            chain(
                "elsewhere-\(groupIndex)",
                next.map { listenerFallback + ["\(lastHopMatch) reject with tcp reset", "goto to-\($0)"] } ?? [
                    "goto keep"
                ]),
        ]
    }

    /// What a node's own programs send can't get back to it: its kernel would take it for a forgery.
    private func peerClientRules(_ groupIndex: Int) -> [String] {
        guard isIPv4, rules.groups[groupIndex].servicePort == nil, !peerIndices.isEmpty else { return [] }
        return ["ip saddr \(Self.setLiteral(peerIndices.compactMap(address))) goto here-\(groupIndex)"]
    }

    /// To the owner of the slot.
    private func slotDispatchRules(_ group: ShareRules.PortGroup, _ groupIndex: Int) -> [String] {
        func chain(of owner: Int) -> String { peerIndices.contains(owner) ? "to-\(owner)" : "here-\(groupIndex)" }
        // A service must not be looked for where it isn't.
        let owners =
            group.servicePort == nil
            ? group.owners : group.owners.filter { $0 == rules.ownIndex || peerIndices.contains($0) }
        guard let first = owners.first else { return Self.rejectRules }
        // The TTL loses one on the way to another node.
        let setTTL = "\(ttl) set \(rules.ownerTTL + 1)"
        if owners.allSatisfy({ chain(of: $0) == chain(of: first) }) { return [setTTL, "goto \(chain(of: first))"] }
        let slots = owners.enumerated().map { "\($0) : goto \(chain(of: $1))" }.joined(separator: ", ")
        let hashKey = rules.hashesClientPort || group.servicePort != nil ? "saddr . tcp sport" : "saddr"
        return [setTTL, "jhash \(family) \(hashKey) mod \(owners.count) seed 0x62726d62 vmap { \(slots) }"]
    }

    /// Whoever wants to connect hears at once that nobody is there. Who is connected already may wait until somebody is again.
    static let rejectRules = ["tcp flags & (syn | ack | rst | fin) == syn reject with tcp reset", "drop"]

    private func nextNode(in group: ShareRules.PortGroup) -> Int? {
        guard let own = group.ring.firstIndex(of: rules.ownIndex) else { return nil }
        return (group.ring[(own + 1)...] + group.ring[..<own]).first(where: peerIndices.contains)
    }

    func chain(_ name: String, _ lines: [String], isHook: Bool = false) -> (name: String, text: String, isHook: Bool) {
        (name, "  chain \(name) {\n\(lines.map { "    \($0)\n" }.joined())  }\n", isHook)
    }
}
