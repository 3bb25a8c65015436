internal import Wire

/// Generates the `ShareRules` for one IP version.
struct IPFamilyRules {
    /// An nftables chain and its definition. A base chain is attached to a hook; the others are jump targets.
    typealias Chain = (name: String, text: String, isBaseChain: Bool)

    let rules: ShareRules
    let isIPv4: Bool
    let family: String
    let ttl: String
    /// Packets with at most this TTL were forwarded by the address's new holder during a handover (`HandoverRules`).
    private static let maxHandoverTTL: UInt8 = 2
    static let synMatch = "tcp flags & (syn | ack | rst | fin) == syn"
    /// Lets forwarded ACKs and requests, but not uploads, pass this node's own responses in a priority qdisc. Otherwise,
    /// a full queue here adds to the round-trip time of all other nodes' connections, and limits their throughput.
    ///
    /// pfifo_fast ignores the major number. With 0, a default fq_codel would use the heartbeats' flow.
    private static let prioritizeShortPackets = "meta length <= 1200 meta priority set 7373:6"
    /// The floating addresses as an nft set literal.
    let floatingSet: String
    /// The indices of the other nodes that have an address of this IP version.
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

    /// The address of the next hop at `index`; nil if it has none of this IP version.
    func address(_ index: Int) -> IPAddress? { rules.nextHops[index].address(ipv4: isIPv4) }

    var commands: String {
        var chains = [
            chain("keep", ["meta mark set \(MarkedRoutes.mark)", "accept"]),
            chain("if-local", ["socket wildcard 1 return", "socket transparent 1 goto keep"]),
        ]
        chains += peerIndices.map {
            chain(
                "to-\($0)",
                [Self.prioritizeShortPackets, "dup to \(addressText($0)) device \"\(rules.interfaceName)\"", "drop"])
        }
        for (groupIndex, group) in rules.groups.enumerated() { chains += routingChains(group, groupIndex) }
        chains += slotChains + serviceChains + injectionChains
        // Run before conntrack, which would otherwise track the connection on two nodes.
        chains.append(
            preroutingChain(
                "entry", priority: -310, for: rules.groups.indices.filter { rules.groups[$0].servicePort == nil },
                icmpErrorRules + probeRules))
        // Declare the chains first, because a rule can only refer to an existing chain.
        let names = chains.filter { !$0.isBaseChain }.map { "add chain \(family) \(rules.table) \($0.name)\n" }
        return "add table \(family) \(rules.table)\n" + names.joined()
            + "table \(family) \(rules.table) {\n\(slotSets)\(chains.map(\.text).joined())}\n"
    }

    /// Matches packets that arrive neither at the shared link nor at a virtual MAC address.
    var otherLinkMatch: String { "iifname != \"\(rules.interfaceName)\" iifname != \"\(MacvlanLinks.namePrefix)*\"" }

    private func addressText(_ index: Int) -> String { address(index)?.description ?? "" }

    /// Builds the prerouting base chain that dispatches packets for the given port groups.
    func preroutingChain(
        _ name: String, priority: Int, for groups: [Int], _ extraRules: [String] = []
    ) -> Chain {
        // No sets here: a lookup may miss during a rule change, and the kernel would then reset the connection.
        var ports: [String] = []
        for ip in rules.addresses where ip.isIPv4 == isIPv4 {
            for index in groups {
                ports += rules.groups[index].ports.map { "\(family) daddr \(ip) tcp dport \($0) goto arrived-\(index)" }
            }
        }
        return chain(
            name,
            [
                "type filter hook prerouting priority \(priority); policy accept;",
                "\(otherLinkMatch) accept",
            ] + ports + extraRules, isBaseChain: true)
    }

    /// Copies ICMP "packet too big" and "unreachable" errors to all nodes, because any of them may have sent the
    /// packet.
    private var icmpErrorRules: [String] {
        guard !peerIndices.isEmpty else { return [] }
        let kind =
            isIPv4 ? "icmp type destination-unreachable" : "icmpv6 type { destination-unreachable, packet-too-big }"
        let dupStatements = peerIndices.map { "dup to \(addressText($0)) device \"\(rules.interfaceName)\"" }.joined(
            separator: " ")
        return [
            "\(family) daddr \(floatingSet) \(kind) \(ttl) > \(rules.ownerTTL) limit rate 500/second "
                + "\(ttl) set \(rules.ownerTTL + 1) \(dupStatements)",
            "\(family) daddr \(floatingSet) \(kind) goto keep",
        ]
    }

    /// Accepts the probes that test whether the network lets a node send from a floating address.
    ///
    /// The node sends a datagram from that address to the holder, which replies in the same way. Both are rewritten to
    /// arrive for the floating address like client packets, because some firewalls drop those.
    private var probeRules: [String] {
        guard let neighbour = peerIndices.first else { return [] }
        return [
            "\(family) saddr \(floatingSet) udp dport \(rules.gossipPort) udp sport set \(ShareRules.probeSourcePort) "
                + "\(family) daddr set \(family) saddr \(family) saddr set \(addressText(neighbour)) goto keep"
        ]
    }

    // MARK: - Port group chains

    /// Builds a port group's chains. `arrived` picks the slot's owner, `here` sets the owner's TTL, `known` keeps the
    /// packet if its connection is local, and `elsewhere` forwards it along the ring.
    ///
    /// The holder keeps its own web connections without asking the owner (`if-local`). It may have accepted them right
    /// after its start, before the other nodes had it in their ring.
    private func routingChains(_ group: ShareRules.PortGroup, _ groupIndex: Int) -> [Chain] {
        let next = nextNode(in: group)
        let lastHopTTL = rules.ownerTTL - UInt8(clamping: group.ring.count)
        let redirect = rules.newConnectionTargets.filter(peerIndices.contains).prefix(1).map {
            "\(Self.synMatch) \(ttl) > \(lastHopTTL) socket wildcard 1 goto to-\($0)"
        }
        let connectionLookup: [String] =
            group.servicePort == nil
            ? redirect + [
                // A SYN stays if it matches the listener or an existing connection.
                "\(Self.synMatch) socket transparent 1 goto keep",
                // Only the listener matches, so the connection is not on this node.
                "socket wildcard 1 goto elsewhere-\(groupIndex)",
                "socket transparent 1 goto keep",
                "goto elsewhere-\(groupIndex)",
            ]
            : [
                // Service packets are NATed here, so conntrack knows their connections.
                "\(Self.synMatch) accept",
                "ct state established accept",
                "goto elsewhere-\(groupIndex)",
            ]
        let lastHopMatch = "\(ttl) <= \(lastHopTTL)"
        // On the last hop, let the listener decide: with SYN cookies, no socket exists yet for a half-open connection.
        let listenerFallback = group.servicePort == nil ? ["\(lastHopMatch) socket wildcard 1 goto keep"] : []
        // The holder may learn of a local service before these rules do. A connection accepted now would never get its
        // DNAT.
        let isServicePending = group.servicePort != nil && !group.ring.contains(rules.ownIndex)
        let forwardedRules = [
            "\(ttl) <= \(Self.maxHandoverTTL) goto here-\(groupIndex)",
            "\(ttl) <= \(rules.ownerTTL) goto known-\(groupIndex)",
        ]
        // This includes SYNs: a TIME-WAIT socket here would take the later packets of a connection on another node.
        let localLookup = group.servicePort == nil ? ["jump if-local"] : []
        return [
            chain(
                "arrived-\(groupIndex)",
                forwardedRules + peerClientRules(groupIndex) + localLookup + slotDispatchRules(group, groupIndex)),
            chain("here-\(groupIndex)", ["\(ttl) set \(rules.ownerTTL)", "goto known-\(groupIndex)"]),
            chain("known-\(groupIndex)", isServicePending ? ["drop"] : connectionLookup),
            chain(
                "elsewhere-\(groupIndex)",
                next.map { listenerFallback + ["\(lastHopMatch) reject with tcp reset", "goto to-\($0)"] } ?? [
                    "goto keep"
                ]),
        ]
    }

    /// Keeps connections from other nodes here: a packet forwarded back to its sender would be dropped as spoofed.
    private func peerClientRules(_ groupIndex: Int) -> [String] {
        guard isIPv4, rules.groups[groupIndex].servicePort == nil, !peerIndices.isEmpty else { return [] }
        return ["ip saddr \(Self.setLiteral(peerIndices.compactMap(address))) goto here-\(groupIndex)"]
    }

    /// Builds the rules that send a packet to the owner of its slot.
    private func slotDispatchRules(_ group: ShareRules.PortGroup, _ groupIndex: Int) -> [String] {
        func targetChain(of owner: Int) -> String {
            guard peerIndices.contains(owner) else { return "here-\(groupIndex)" }
            return group.servicePort == nil ? "slot-\(owner)" : "to-\(owner)"
        }
        // Never fall back to this node for a service that it does not have.
        let owners =
            group.servicePort == nil
            ? group.owners : group.owners.filter { $0 == rules.ownIndex || peerIndices.contains($0) }
        guard let first = owners.first else { return group.lostProviders.isEmpty ? Self.rejectRules : [Self.resetRule] }
        // Forwarding to another node decrements the TTL.
        let setTTL = "\(ttl) set \(rules.ownerTTL + 1)"
        if owners.allSatisfy({ targetChain(of: $0) == targetChain(of: first) }) {
            return [setTTL, "goto \(targetChain(of: first))"]
        }
        let slots = owners.enumerated().map { "\($0) : goto \(targetChain(of: $1))" }.joined(separator: ", ")
        let hashKey = rules.hashesClientPort || group.servicePort != nil ? "saddr . tcp sport" : "saddr"
        // If the lookup misses during a rule change, the packet is dropped and the client retransmits.
        return [setTTL, "jhash \(family) \(hashKey) mod \(owners.count) seed 0x62726d62 vmap { \(slots) }", "drop"]
    }

    /// Resets new connections at once. Packets of established ones are dropped, so they can resume when a node is back.
    static let rejectRules = ["\(synMatch) reject with tcp reset", "drop"]

    /// Resets every connection, because the machine that had them is lost.
    private static let resetRule = "meta l4proto tcp reject with tcp reset"

    /// The index of the next reachable node in the ring; nil if there is none, or if this node is not in the ring.
    private func nextNode(in group: ShareRules.PortGroup) -> Int? {
        guard let own = group.ring.firstIndex(of: rules.ownIndex) else { return nil }
        return (group.ring[(own + 1)...] + group.ring[..<own]).first(where: peerIndices.contains)
    }

    /// Formats a chain definition.
    func chain(_ name: String, _ lines: [String], isBaseChain: Bool = false) -> Chain {
        (name, "  chain \(name) {\n\(lines.map { "    \($0)\n" }.joined())  }\n", isBaseChain)
    }
}
