internal import Glibc
public import Wire

/// What the packet filter does while an address moves from one node to another, as a value: what has to be, and the
/// commands that lead there.
///
/// **At the successor**, an adopted address: connections that begin here stay here; whatever else is sent to the
/// address by TCP belongs to a connection made at the former holder, and goes there, on the same wire, by its hardware
/// address. This happens before the kernel's own network stack sees the packet, which would answer it by a reset. A
/// packet is passed on twice at most (the TTL counts): an address may move on while this lasts, but not in a circle.
///
/// **At the former holder**, a silent address: it is still on the interface, but nobody is told so. Questions for it
/// are dropped, and the node's own questions come from its own address.
///
/// All of it stands in one table of this process's own, which the kernel removes with the process.
public struct HandoverRules: Hashable, Sendable {
    /// The interface that an address is on.
    public struct Link: Hashable, Sendable {
        let index: UInt32
        let name: String
        let mac: MACAddress
        let localIPv4: IPAddress?
        let localIPv6: IPAddress?

        /// Nil where there are no hardware addresses, or the name cannot stand in a rule.
        public init?(_ interface: Interface, floating: Set<IPAddress>) {
            guard let mac = interface.mac, !interface.name.utf8.contains(where: { $0 <= 0x20 || $0 == 0x22 }) else {
                return nil
            }
            self.init(
                index: interface.index, name: interface.name, mac: mac,
                localIPv4: interface.sourceAddress(ipv4: true, except: floating)?.ip,
                localIPv6: interface.sourceAddress(ipv4: false, except: floating)?.ip)
        }

        /// The interface to oneself, for a trial.
        public static var loopback: Link? {
            let index = if_nametoindex("lo")
            return index == 0
                ? nil : Link(index: index, name: "lo", mac: .zero, localIPv4: .v4(0x7F00_0001), localIPv6: nil)
        }

        /// The hardware address of another machine on this link, if the kernel knows it.
        public func neighbourMAC(_ ip: IPAddress) throws(SystemError) -> MACAddress? {
            try NeighbourTable.mac(of: ip, on: index)
        }

        /// Whether the interface is there still.
        fileprivate var exists: Bool { if_nametoindex(name) == index }

        init(index: UInt32, name: String, mac: MACAddress, localIPv4: IPAddress?, localIPv6: IPAddress?) {
            self.index = index
            self.name = name
            self.mac = mac
            self.localIPv4 = localIPv4
            self.localIPv6 = localIPv6
        }
    }

    /// An address with whose former holder connections remain.
    fileprivate struct Adoption: Hashable, Sendable {
        let id: Int
        let ip: IPAddress
        let link: Link
        let formerHolder: MACAddress
        let localClients: [SocketAddress]
        let sharedPorts: [UInt16]
    }

    private struct Suppression: Hashable, Sendable {
        let ip: IPAddress
        let link: Link
    }

    private let table: String
    /// For how many seconds a connection that began here is remembered: longer than any adoption lasts.
    private let setTimeoutSeconds: Int64
    private var adoptions: [Adoption] = []
    private var suppressions: [Suppression] = []
    private var lastAdoptionID = 0

    /// No rules; `port` tells processes on one machine apart, and no adoption lasts longer than `longest`.
    public init(port: UInt16, maxAdoptionDuration: Duration) {
        table = "netdev bramble-\(port)"
        setTimeoutSeconds = maxAdoptionDuration.components.seconds + 30
    }

    /// Whether there is nothing to do.
    public var isEmpty: Bool { adoptions.isEmpty && suppressions.isEmpty }

    /// Leaves the connections of `ip` that began elsewhere with `holder`; `local` are the clients' ends of those that
    /// are here. From now on this node is to answer for the address. Connections to the `shared` ports may be on any node:
    /// `ShareRules` find it, also when the former holder is gone.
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

    /// Ends an adoption.
    public mutating func endAdoption(_ ip: IPAddress) { adoptions.removeAll { $0.ip == ip } }

    /// Keeps an address silent.
    public mutating func suppress(_ ip: IPAddress, on link: Link) {
        endSuppression(ip)
        suppressions.append(Suppression(ip: ip, link: link))
    }

    /// Ends the silence.
    public mutating func endSuppression(_ ip: IPAddress) { suppressions.removeAll { $0.ip == ip } }

    /// Whether an address is kept silent.
    public func isSuppressed(_ ip: IPAddress) -> Bool { suppressions.contains { $0.ip == ip } }

    /// Whether the connections of an address stay with its former holder.
    public func isAdopted(_ ip: IPAddress) -> Bool { adoptions.contains { $0.ip == ip } }

    /// Leaves out what concerns interfaces that are gone: the kernel has removed their chains.
    public mutating func removeDeletedLinks() {
        adoptions.removeAll { !$0.link.exists }
        suppressions.removeAll { !$0.link.exists }
    }

    // MARK: - As commands

    /// Makes the table; that it can be made says that the rest can be done, too.
    public var createTableCommand: String { "add table \(table) { flags owner; }\n" }

    /// Removes everything at once.
    public var deleteTableCommand: String { "delete table \(table)\n" }

    /// The commands that turn what is in force (`old`) into this; one transaction.
    public func commands(replacing old: HandoverRules) -> String {
        var lines: [String] = []
        for link in Self.distinct(old.links + links) {
            // On the way in before everything else, on the way out behind it.
            lines.append(
                "add chain \(table) \(link.ingressChain) { type filter hook ingress device \"\(link.name)\" priority -400; }"
            )
            lines.append(
                "add chain \(table) \(link.egressChain) { type filter hook egress device \"\(link.name)\" priority 400; }"
            )
            lines += [link.ingressChain, link.egressChain].map { "flush chain \(table) \($0)" }
        }
        for adoption in old.adoptions where !adoptions.contains(adoption) {
            lines += ["flush chain", "delete chain"].map { "\($0) \(table) \(adoption.chain)" }
            lines.append("delete set \(table) \(adoption.set)")
        }
        for adoption in adoptions where !old.adoptions.contains(adoption) { lines += adoptionCommands(adoption) }
        for adoption in adoptions {
            lines.append(
                rule(adoption.link.ingressChain, "\(adoption.ip.family) daddr \(adoption.ip) jump \(adoption.chain)"))
        }
        for suppression in suppressions { lines += suppressionCommands(suppression) }
        for link in old.links where !links.contains(where: { $0.index == link.index }) {
            lines += [link.ingressChain, link.egressChain].map { "delete chain \(table) \($0)" }
        }
        return lines.map { $0 + "\n" }.joined()
    }

    private func adoptionCommands(_ adoption: Adoption) -> [String] {
        let family = adoption.ip.family
        let client = "\(family) saddr . tcp sport"
        let ttl = adoption.ip.isIPv4 ? "ip ttl" : "ip6 hoplimit"
        let tcp = "meta l4proto tcp"
        let forward =
            "ether saddr set \(adoption.link.mac) ether daddr set \(adoption.formerHolder) fwd to \"\(adoption.link.name)\""
        var lines = [
            "add set \(table) \(adoption.set) { type ipv\(adoption.ip.isIPv4 ? 4 : 6)_addr . inet_service; "
                + "flags dynamic,timeout; timeout \(setTimeoutSeconds)s; size 65535; }",
            "add chain \(table) \(adoption.chain)",
        ]
        lines += adoption.sharedPorts.map { rule(adoption.chain, "tcp dport \($0) accept") }
        lines += [
            // Where there is no room left to remember it, the former holder has it: no connection is lost.
            "tcp flags & (syn | ack) == syn add @\(adoption.set) { \(client) } accept",
            "\(client) @\(adoption.set) accept",
            // Another node looks for whoever knows it (`ShareRules`): to send it back would have it go round for ever.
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

    private func suppressionCommands(_ suppression: Suppression) -> [String] {
        let link = suppression.link
        if suppression.ip.isIPv4 {
            let dropRequests = "arp operation request arp daddr ip \(suppression.ip) drop"
            let rewriteSource = link.localIPv4.map { "arp saddr ip \(suppression.ip) arp saddr ip set \($0)" }
            return [rule(link.ingressChain, dropRequests)]
                + [rewriteSource].compactMap { $0 }.map { rule(link.egressChain, $0) }
        }
        // The target of a neighbour solicitation (RFC 4861 §4.3), for which nft 1.0.6 has no word.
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
        var found: [Link] = []
        for link in links where !found.contains(where: { $0.index == link.index }) { found.append(link) }
        return found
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
