internal import Glibc
public import Wire

/// The nftables rules that keep TCP connections alive while a floating address moves to another node, its *holder*.
///
/// **On the new holder**, the address is *adopted*: connections that start here stay here. All other TCP packets for
/// the address belong to connections on the former holder, and are forwarded to its MAC address on the same link. This
/// happens at netdev ingress, before the local TCP stack would reply with a reset. The TTL limits forwarding to two
/// hops, so the address can move again during a handover, but packets cannot loop.
///
/// **On the former holder**, the address is *suppressed*: it stays on the interface, but ARP requests and neighbour
/// solicitations for it are dropped, and outgoing ones use the node's own address as their source.
///
/// All rules are in one table owned by this process, which the kernel removes when the process exits.
public struct HandoverRules: Hashable, Sendable {
    /// The interface that an address is on.
    public struct Link: Hashable, Sendable {
        let index: UInt32
        let name: String
        let mac: MACAddress
        let localIPv4: IPAddress?
        let localIPv6: IPAddress?

        /// Returns nil if the interface has no MAC address, or if its name cannot be quoted in a rule.
        public init?(_ interface: Interface, floating: Set<IPAddress>) {
            guard let mac = interface.mac, !interface.name.utf8.contains(where: { $0 <= 0x20 || $0 == 0x22 }) else {
                return nil
            }
            self.init(
                index: interface.index, name: interface.name, mac: mac,
                localIPv4: interface.sourceAddress(ipv4: true, except: floating)?.ip,
                localIPv6: interface.sourceAddress(ipv4: false, except: floating)?.ip)
        }

        /// The loopback interface, for testing whether the rules can be applied.
        public static var loopback: Link? {
            let index = if_nametoindex("lo")
            return index == 0
                ? nil : Link(index: index, name: "lo", mac: .zero, localIPv4: .v4(0x7F00_0001), localIPv6: nil)
        }

        /// Looks up the MAC address of a neighbour on this link; nil if it is not cached.
        public func neighbourMAC(_ ip: IPAddress) throws(SystemError) -> MACAddress? {
            try NeighbourTable.mac(of: ip, on: index)
        }

        /// Whether the interface still exists.
        fileprivate var exists: Bool { if_nametoindex(name) == index }

        init(index: UInt32, name: String, mac: MACAddress, localIPv4: IPAddress?, localIPv6: IPAddress?) {
            self.index = index
            self.name = name
            self.mac = mac
            self.localIPv4 = localIPv4
            self.localIPv6 = localIPv6
        }
    }

    /// An address that was taken over while its former holder still has connections.
    fileprivate struct Adoption: Hashable, Sendable {
        let id: Int
        let ip: IPAddress
        let link: Link
        let formerHolder: MACAddress
        let localClients: [SocketAddress]
        var sharedPorts: [UInt16]
    }

    /// An address for which ARP and neighbour discovery are suppressed.
    private struct Suppression: Hashable, Sendable {
        let ip: IPAddress
        let link: Link
    }

    private let table: String
    /// The longest time that the next adoption lasts. A locally started connection stays in its set for longer.
    public var maxAdoptionDuration: Duration
    private var adoptions: [Adoption] = []
    private var suppressions: [Suppression] = []
    private var lastAdoptionID = 0

    /// Creates an empty rule set. `port` makes the table name unique among processes on one machine.
    public init(port: UInt16, maxAdoptionDuration: Duration) {
        table = "netdev bramble-\(port)"
        self.maxAdoptionDuration = maxAdoptionDuration
    }

    /// Whether no address is adopted or suppressed.
    public var isEmpty: Bool { adoptions.isEmpty && suppressions.isEmpty }

    /// Starts answering for `ip`, and forwards its existing connections to `formerHolder`.
    ///
    /// `localClients` are the peer addresses of connections that are already on this node. Connections to `sharedPorts`
    /// are not forwarded: they may be on any node, and `ShareRules` route them even if the former holder is gone.
    public mutating func adopt(
        _ ip: IPAddress, on link: Link, from formerHolder: MACAddress, localClients: [SocketAddress],
        sharedPorts: [UInt16] = []
    ) {
        endAdoption(ip)
        endSuppression(ip)
        lastAdoptionID += 1
        adoptions.append(
            Adoption(
                id: lastAdoptionID, ip: ip, link: link, formerHolder: formerHolder, localClients: localClients,
                sharedPorts: sharedPorts))
    }

    /// Changes which ports of `ip` are not forwarded, if it is adopted.
    public mutating func setSharedPorts(_ ports: [UInt16], of ip: IPAddress) {
        for index in adoptions.indices where adoptions[index].ip == ip { adoptions[index].sharedPorts = ports }
    }

    /// Stops forwarding connections of `ip` to its former holder.
    public mutating func endAdoption(_ ip: IPAddress) { adoptions.removeAll { $0.ip == ip } }

    /// Stops answering ARP requests and neighbour solicitations for `ip`.
    public mutating func suppress(_ ip: IPAddress, on link: Link) {
        endSuppression(ip)
        suppressions.append(Suppression(ip: ip, link: link))
    }

    /// Resumes answering ARP requests and neighbour solicitations for `ip`.
    public mutating func endSuppression(_ ip: IPAddress) { suppressions.removeAll { $0.ip == ip } }

    /// Whether ARP and neighbour discovery are suppressed for `ip`.
    public func isSuppressed(_ ip: IPAddress) -> Bool { suppressions.contains { $0.ip == ip } }

    /// Whether existing connections of `ip` are forwarded to its former holder.
    public func isAdopted(_ ip: IPAddress) -> Bool { adoptions.contains { $0.ip == ip } }

    /// Drops the entries for deleted interfaces, whose chains the kernel has already removed.
    public mutating func removeDeletedLinks() {
        adoptions.removeAll { !$0.link.exists }
        suppressions.removeAll { !$0.link.exists }
    }

    // MARK: - nft commands

    /// The command that creates the table. If it succeeds, the other commands are supported too.
    public var createTableCommand: String { "add table \(table) { flags owner; }\n" }

    /// The command that deletes the table with all its rules.
    public var deleteTableCommand: String { "delete table \(table)\n" }

    /// The commands that replace the active rules, `old`, with these in one transaction.
    public func commands(replacing old: HandoverRules) -> String {
        var lines: [String] = []
        for link in Self.distinct(old.links + links) {
            // Run first on ingress and last on egress.
            lines.append(
                "add chain \(table) \(link.ingressChain) { type filter hook ingress device \"\(link.name)\" priority -400; }"
            )
            lines.append(
                "add chain \(table) \(link.egressChain) { type filter hook egress device \"\(link.name)\" priority 400; }"
            )
            lines += [link.ingressChain, link.egressChain].map { "flush chain \(table) \($0)" }
        }
        for adoption in old.adoptions where !adoptions.contains(where: { $0.id == adoption.id }) {
            lines += ["flush chain", "delete chain"].map { "\($0) \(table) \(adoption.chain)" }
            lines.append("delete set \(table) \(adoption.set)")
        }
        for adoption in adoptions where !old.adoptions.contains(where: { $0.id == adoption.id }) {
            lines += adoptionCommands(adoption)
        }
        for adoption in adoptions {
            let verdicts = adoption.sharedPorts.map { "tcp dport \($0) accept" } + ["jump \(adoption.chain)"]
            lines += verdicts.map {
                rule(adoption.link.ingressChain, "\(adoption.ip.family) daddr \(adoption.ip) \($0)")
            }
        }
        for suppression in suppressions { lines += suppressionCommands(suppression) }
        for link in old.links where !links.contains(where: { $0.index == link.index }) {
            lines += [link.ingressChain, link.egressChain].map { "delete chain \(table) \($0)" }
        }
        return lines.map { $0 + "\n" }.joined()
    }

    /// Creates an adoption's set of local connections, and the chain that forwards all others to the former holder.
    private func adoptionCommands(_ adoption: Adoption) -> [String] {
        let family = adoption.ip.family
        let client = "\(family) saddr . tcp sport"
        let ttl = adoption.ip.isIPv4 ? "ip ttl" : "ip6 hoplimit"
        let tcp = "meta l4proto tcp"
        let setTimeoutSeconds = maxAdoptionDuration.components.seconds + 30
        let forward =
            "ether saddr set \(adoption.link.mac) ether daddr set \(adoption.formerHolder) fwd to \"\(adoption.link.name)\""
        var lines = [
            "add set \(table) \(adoption.set) { type ipv\(adoption.ip.isIPv4 ? 4 : 6)_addr . inet_service; "
                + "flags dynamic,timeout; timeout \(setTimeoutSeconds)s; size 65535; }",
            "add chain \(table) \(adoption.chain)",
        ]
        lines += [
            // If the set is full, the SYN falls through to the former holder, so no connection is lost.
            "tcp flags & (syn | ack) == syn add @\(adoption.set) { \(client) } accept",
            "\(client) @\(adoption.set) accept",
            // Another node is searching for the connection's owner (`ShareRules`). Forwarding it back would loop
            // forever.
            "\(tcp) \(ttl) 3-32 accept",
            "\(tcp) \(ttl) 1 accept",
            "\(tcp) \(ttl) 2 \(ttl) set 1 \(forward)",
            "\(tcp) \(ttl) set 2 \(forward)",
        ].map { rule(adoption.chain, $0) }
        if !adoption.localClients.isEmpty {
            let clients = adoption.localClients.map { "\($0.ip) . \($0.port)" }.joined(separator: ", ")
            lines.append("add element \(table) \(adoption.set) { \(clients) }")
        }
        return lines
    }

    /// Drops address resolution requests for the address, and rewrites the source of outgoing ones.
    private func suppressionCommands(_ suppression: Suppression) -> [String] {
        let link = suppression.link
        if suppression.ip.isIPv4 {
            let dropRequests = "arp operation request arp daddr ip \(suppression.ip) drop"
            let rewriteSource = link.localIPv4.map { "arp saddr ip \(suppression.ip) arp saddr ip set \($0)" }
            return [rule(link.ingressChain, dropRequests)]
                + [rewriteSource].compactMap { $0 }.map { rule(link.egressChain, $0) }
        }
        // The target of a neighbour solicitation (RFC 4861 §4.3) is matched by offset, because nft 1.0.6 has no keyword
        // for it.
        let target = suppression.ip.bytes.map(\.hexadecimal).joined()
        let dropRequests = "icmpv6 type nd-neighbor-solicit @th,64,128 0x\(target) drop"
        let rewriteSource = link.localIPv6.map {
            "ip6 saddr \(suppression.ip) icmpv6 type nd-neighbor-solicit ip6 saddr set \($0)"
        }
        return [rule(link.ingressChain, dropRequests)]
            + [rewriteSource].compactMap { $0 }.map { rule(link.egressChain, $0) }
    }

    private func rule(_ chain: String, _ text: String) -> String { "add rule \(table) \(chain) \(text)" }

    private var links: [Link] { Self.distinct(adoptions.map(\.link) + suppressions.map(\.link)) }

    private static func distinct(_ links: [Link]) -> [Link] {
        var unique: [Link] = []
        for link in links where !unique.contains(where: { $0.index == link.index }) { unique.append(link) }
        return unique
    }
}

extension HandoverRules.Link {
    fileprivate var ingressChain: String { "entry-\(index)" }
    fileprivate var egressChain: String { "exit-\(index)" }
}

extension HandoverRules.Adoption {
    fileprivate var chain: String { "adopted-\(id)" }
    fileprivate var set: String { "begun-here-\(id)" }
}

extension IPAddress {
    fileprivate var family: String { isIPv4 ? "ip" : "ip6" }
}
