internal import Wire

/// The rules that keep clients from waiting when the owner of their slot fails.
///
/// Web packets for another node's slots pass its chain `slot-N`. Adding the web ports to the set `diverted-N` makes it
/// keep new connections here. It also reports each SYN to `ForwardedSYNLog`, and the first packet that follows, which
/// shows that the node has answered.
extension IPFamilyRules {
    /// Limits the cost of the log in a flood. Further SYNs are forwarded without being reported.
    private static let maxLoggedSYNsPerSecond = 2000

    private var webGroup: Int? { rules.groups.firstIndex { $0.servicePort == nil } }

    /// The definitions of the sets that `slotChains` use.
    var slotSets: String {
        guard webGroup != nil else { return "" }
        let halfOpen =
            "  set half-open { type \(isIPv4 ? "ipv4_addr" : "ipv6_addr") . inet_service; flags dynamic, timeout; "
            + "timeout 1s; size \(2 * Self.maxLoggedSYNsPerSecond); }\n"
        return peerIndices.map { "  set diverted-\($0) { type inet_service; }\n" }.joined()
            + (rules.logsSYNs ? halfOpen : "")
    }

    var slotChains: [Chain] {
        guard let webGroup else { return [] }
        let (client, log) = ("\(family) saddr . tcp sport", "log group \(rules.gossipPort)")
        return peerIndices.map { index in
            let logRules = [
                "\(Self.synMatch) limit rate \(Self.maxLoggedSYNsPerSecond)/second burst 200 packets "
                    + "add @half-open { \(client) } \(log) prefix \"\(address(index)?.description ?? "")\"",
                "tcp flags & syn == 0 \(client) @half-open delete @half-open { \(client) } \(log)",
            ]
            return chain(
                "slot-\(index)",
                ["\(Self.synMatch) tcp dport @diverted-\(index) goto here-\(webGroup)"]
                    + (rules.logsSYNs ? logRules : []) + ["goto to-\(index)"])
        }
    }

    /// Hides the packets of `TCPInjector` from conntrack. NAT would rewrite a tickle whose addresses are in use, and a
    /// replayed SYN would make its connection count as established for a firewall that has never seen it.
    var injectionChains: [Chain] {
        guard rules.logsSYNs || rules.groups.contains(where: { $0.servicePort != nil }) else { return [] }
        let lines = ["type filter hook output priority -310; policy accept;", "meta mark \(TCPInjector.mark) notrack"]
        return [chain("injected", lines, isBaseChain: true)]
    }

    /// The command that keeps the new connections of the slots of the next hop at `index` here.
    func diversionCommands(from index: Int) -> String {
        guard let webGroup, peerIndices.contains(index), !rules.groups[webGroup].ports.isEmpty else { return "" }
        return
            "add element \(family) \(rules.table) diverted-\(index) \(Self.setLiteral(rules.groups[webGroup].ports))\n"
    }
}
