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
    public struct Hop: Hashable, Sendable {
        let ipv4: IPAddress?
        let ipv6: IPAddress?

        /// A node with an address of either family, or of both.
        public init(ipv4: IPAddress?, ipv6: IPAddress?) { (self.ipv4, self.ipv6) = (ipv4, ipv6) }

        func address(ipv4 isIPv4: Bool) -> IPAddress? { isIPv4 ? ipv4 : ipv6 }
    }

    /// TCP ports that the same nodes answer at.
    public struct Group: Hashable, Sendable {
        /// The ports at the floating addresses.
        public var ports: [UInt16]
        /// The port of a service, on the nodes that have it; nil for the web server, which every node has.
        public var service: UInt16?
        /// The places of the nodes that connections may be on, in the order in which they pass on what they don't know.
        public var ring: [Int]
        /// The place of each slot's owner; none if nobody answers.
        public var owners: [Int]

        /// A group with all that is known of it.
        public init(ports: [UInt16], service: UInt16? = nil, ring: [Int], owners: [Int]) {
            (self.ports, self.service, self.ring, self.owners) = (ports, service, ring, owners)
        }
    }

    /// The floating addresses.
    public var addresses: [IPAddress]
    /// The name of the interface that they belong on.
    public var link: String
    /// The nodes.
    public var hops: [Hop]
    /// The addresses of all nodes that connections may have been sent to, also of those that are gone.
    public var knownNodes: [IPAddress] = []
    /// This node's place among them.
    public var own: Int
    /// What they answer.
    public var groups: [Group]
    /// Whether each connection finds its node by itself, so that one visitor gets to many. Else a visitor's address decides alone.
    public var spreadsConnections = false
    /// The TTL (or hop limit) of a packet that has found its owner.
    public var ownerTTL: UInt8

    let table: String
    private let port: UInt16

    /// The UDP port that a datagram seems to come from which another node has sent from a floating address: so that the kernel takes
    /// it, which has that address itself.
    public static let trialPort: UInt16 = 1

    /// Rules for the node whose gossip has this port.
    public init(
        port: UInt16, addresses: [IPAddress], link: String, hops: [Hop], own: Int, groups: [Group], ownerTTL: UInt8
    ) {
        (self.port, table) = (port, Self.table(port))
        (self.addresses, self.link, self.hops, self.own) = (addresses, link, hops, own)
        (self.groups, self.ownerTTL) = (groups, ownerTTL)
    }

    private static func table(_ port: UInt16) -> String { "bramble-share-\(port)" }

    /// Removes all rules, if there are any; one transaction.
    public static func removal(port: UInt16) -> String {
        // To delete a table that isn't there is an error.
        ["ip", "ip6"].map { "add table \($0) \(table(port))\ndelete table \($0) \(table(port))\n" }.joined()
    }

    /// Whether there is a table of any version of IP.
    public static func hasTables(port: UInt16, in filter: Nftables) throws(Nftables.Failure) -> Bool {
        try filter.run("list tables\n").split(whereSeparator: \.isWhitespace).contains { $0 == table(port) }
    }

    /// The versions of IP that there are rules for.
    private var families: [FamilyRules] {
        [true, false].filter { isIPv4 in addresses.contains { $0.isIPv4 == isIPv4 } }.map {
            FamilyRules(self, ipv4: $0)
        }
    }

    /// Whether these rules are still there. Another program may have deleted a table, or flushed it.
    public func areInForce(in filter: Nftables) -> Bool {
        families.allSatisfy { (try? filter.run("list chain \($0.family) \(table) keep\n"))?.contains("mark") == true }
    }

    /// Puts these rules in place of those that there are; one transaction.
    public var commands: String { Self.removal(port: port) + families.map(\.commands).joined() }

    /// Deletes these rules' tables. Put before ``commands``, it makes the transaction fail if another program was first.
    public var strictRemoval: String { families.map { "delete table \($0.family) \(table)\n" }.joined() }

    /// The UDP port of gossip.
    var gossip: UInt16 { port }
}

/// The rules for one version of IP.
struct FamilyRules {
    let rules: ShareRules
    let isIPv4: Bool
    let family: String
    let ttl: String
    /// The TTL up to which a packet comes from the holder's successor, which for a while sends all that it doesn't know to whoever had
    /// the address before (`HandoverRules`).
    private static let adopted: UInt8 = 2
    /// The floating addresses, as a set.
    let here: String
    /// The places of the other nodes that have an address of this version.
    let others: [Int]

    init(_ rules: ShareRules, ipv4 isIPv4: Bool) {
        (self.rules, self.isIPv4) = (rules, isIPv4)
        (family, ttl) = isIPv4 ? ("ip", "ip ttl") : ("ip6", "ip6 hoplimit")
        here = Self.set(rules.addresses.filter { $0.isIPv4 == isIPv4 })
        others = rules.hops.indices.filter { $0 != rules.own && rules.hops[$0].address(ipv4: isIPv4) != nil }
    }

    static func set(_ members: [some CustomStringConvertible]) -> String {
        "{ \(members.map(\.description).joined(separator: ", ")) }"
    }

    func address(_ place: Int) -> IPAddress? { rules.hops[place].address(ipv4: isIPv4) }

    var commands: String {
        var chains = [chain("keep", ["meta mark set \(MarkedRoutes.mark)", "accept"])]
        chains += others.map { chain("to-\($0)", ["dup to \(text($0)) device \"\(rules.link)\"", "drop"]) }
        for (number, group) in rules.groups.enumerated() { chains += leading(group, number) }
        chains += serviceChains
        // Before the kernel begins to follow connections, which would be in two places.
        chains.append(
            entry(
                "entry", priority: -310, for: rules.groups.indices.filter { rules.groups[$0].service == nil },
                news + trials))
        // A chain can be named in a rule only when it is there.
        let names = chains.filter { !$0.isHook }.map { "add chain \(family) \(rules.table) \($0.name)\n" }
        return "add table \(family) \(rules.table)\n" + names.joined()
            + "table \(family) \(rules.table) {\n\(chains.map(\.text).joined())}\n"
    }

    private func text(_ place: Int) -> String { address(place)?.description ?? "" }

    /// Where packets come in that are for these groups.
    func entry(
        _ name: String, priority: Int, for groups: [Int], _ more: [String] = []
    ) -> (name: String, text: String, isHook: Bool) {
        let ports = groups.map { number in
            "\(family) daddr \(here) tcp dport \(Self.set(rules.groups[number].ports)) goto arrived-\(number)"
        }
        return chain(
            name,
            [
                "type filter hook prerouting priority \(priority); policy accept;",
                "iifname != \"\(rules.link)\" accept",
            ] + ports + more, isHook: true)
    }

    /// Word that a packet was too big, or couldn't be delivered, is for whoever sent that: all nodes hear it.
    private var news: [String] {
        guard !others.isEmpty else { return [] }
        let kind =
            isIPv4 ? "icmp type destination-unreachable" : "icmpv6 type { destination-unreachable, packet-too-big }"
        let copies = others.map { "dup to \(text($0)) device \"\(rules.link)\"" }.joined(separator: " ")
        return [
            "\(family) daddr \(here) \(kind) \(ttl) > \(rules.ownerTTL) limit rate 500/second "
                + "\(ttl) set \(rules.ownerTTL + 1) \(copies)",
            "\(family) daddr \(here) \(kind) goto keep",
        ]
    }

    /// A node that wants to know whether the network lets it answer for an address sends a datagram from there to the holder.
    /// The holder answers in the same way. Both arrive as a visitor's packet does, for the floating address: some firewalls drop that.
    private var trials: [String] {
        guard let neighbour = others.first else { return [] }
        return [
            "\(family) saddr \(here) udp dport \(rules.gossip) udp sport set \(ShareRules.trialPort) "
                + "\(family) daddr set \(family) saddr \(family) saddr set \(text(neighbour)) goto keep"
        ]
    }

    // MARK: - What the nodes answer

    private func leading(_ group: ShareRules.Group, _ number: Int) -> [(name: String, text: String, isHook: Bool)] {
        let next = next(in: group)
        let known =
            group.service == nil
            ? [
                // One that begins a connection stays where the port is open, or where it has been before.
                "tcp flags & (syn | ack | rst | fin) == syn socket transparent 1 goto keep",
                // Only the open port knows it, and no connection.
                "socket wildcard 1 goto elsewhere-\(number)",
                "socket transparent 1 goto keep",
                "goto elsewhere-\(number)",
            ]
            : [
                // Its packets get another destination here, so the kernel follows its connections.
                "tcp flags & (syn | ack | rst | fin) == syn accept",
                "ct state established accept",
                "goto elsewhere-\(number)",
            ]
        let last = "\(ttl) <= \(rules.ownerTTL - UInt8(clamping: group.ring.count))"
        // The kernel has the last word where the port is open: it may have to do without a list of those who connect (SYN cookies).
        let end = group.service == nil ? ["\(last) socket wildcard 1 goto keep"] : []
        // The holder may know of a service here before these rules do. What is let in now would never get its other destination.
        let isEarly = group.service != nil && !group.ring.contains(rules.own)
        let arrived = [
            "\(ttl) <= \(Self.adopted) goto here-\(number)", "\(ttl) <= \(rules.ownerTTL) goto known-\(number)",
        ]
        return [
            chain("arrived-\(number)", arrived + ownVisitors(number) + finding(group, number)),
            chain("here-\(number)", ["\(ttl) set \(rules.ownerTTL)", "goto known-\(number)"]),
            chain("known-\(number)", isEarly ? ["drop"] : known),
            chain(
                "elsewhere-\(number)",
                next.map { end + ["\(last) reject with tcp reset", "goto to-\($0)"] } ?? ["goto keep"]),
        ]
    }

    /// What a node's own programs send can't get back to it: its kernel would take it for a forgery.
    private func ownVisitors(_ number: Int) -> [String] {
        guard isIPv4, rules.groups[number].service == nil, !others.isEmpty else { return [] }
        return ["ip saddr \(Self.set(others.compactMap(address))) goto here-\(number)"]
    }

    /// To the owner of the slot.
    private func finding(_ group: ShareRules.Group, _ number: Int) -> [String] {
        func chain(of owner: Int) -> String { others.contains(owner) ? "to-\(owner)" : "here-\(number)" }
        // A service must not be looked for where it isn't.
        let owners =
            group.service == nil ? group.owners : group.owners.filter { $0 == rules.own || others.contains($0) }
        guard let first = owners.first else { return Self.refusal }
        // The TTL loses one on the way to another node.
        let arriving = "\(ttl) set \(rules.ownerTTL + 1)"
        if owners.allSatisfy({ chain(of: $0) == chain(of: first) }) { return [arriving, "goto \(chain(of: first))"] }
        let slots = owners.enumerated().map { "\($0) : goto \(chain(of: $1))" }.joined(separator: ", ")
        let visitor = rules.spreadsConnections || group.service != nil ? "saddr . tcp sport" : "saddr"
        return [arriving, "jhash \(family) \(visitor) mod \(owners.count) seed 0x62726d62 vmap { \(slots) }"]
    }

    /// Whoever wants to connect hears at once that nobody is there. Who is connected already may wait until somebody is again.
    static let refusal = ["tcp flags & (syn | ack | rst | fin) == syn reject with tcp reset", "drop"]

    private func next(in group: ShareRules.Group) -> Int? {
        guard let own = group.ring.firstIndex(of: rules.own) else { return nil }
        return (group.ring[(own + 1)...] + group.ring[..<own]).first(where: others.contains)
    }

    func chain(_ name: String, _ lines: [String], isHook: Bool = false) -> (name: String, text: String, isHook: Bool) {
        (name, "  chain \(name) {\n\(lines.map { "    \($0)\n" }.joined())  }\n", isHook)
    }
}
