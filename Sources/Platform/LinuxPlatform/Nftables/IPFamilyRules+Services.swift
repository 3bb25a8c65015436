internal import Wire

/// NAT rules for services that run on only some nodes, such as the writable database.
///
/// A service may listen only on its node's own address, and on a different port than clients use. So a node that has
/// the service rewrites the destination of incoming packets to that address and port. Traffic from local programs,
/// containers or a VPN is redirected at once on every node: on the holder it would otherwise be delivered locally, and
/// any node can become the holder at any time.
///
/// A container's port may be published by a DNAT rule for the node's own address, and a connection gets only one DNAT.
/// So the first packet is rewritten before other NAT chains see it, and Bramble's own DNAT comes after them, if none
/// has matched.
extension IPFamilyRules {
    /// The base chains for all services; empty if no port group has a service port.
    var serviceChains: [Chain] {
        let groupIndices = rules.groups.indices.filter { rules.groups[$0].servicePort != nil }
        guard !groupIndices.isEmpty else { return [] }
        let services = groupIndices.map { ServiceRules(rules.groups[$0], self) }
        let remoteAddresses = services.flatMap(\.remoteAddresses)
        let masquerade =
            remoteAddresses.isEmpty
            ? []
            : [
                "ct original ip daddr \(floatingSet) ip daddr \(Self.setLiteral(remoteAddresses)) ct status dnat masquerade"
            ]
        return [
            // After conntrack and before destination NAT.
            preroutingChain("services", priority: -150, for: groupIndices),
            baseChain("arriving", "type nat hook prerouting priority -190", services.flatMap(\.prerouting)),
            baseChain("arriving-last", "type nat hook prerouting priority 90", services.flatMap(\.localDNAT)),
            baseChain("unwelcome", "type filter hook input priority -310", services.flatMap(\.inputRejects)),
            baseChain("leaving", "type nat hook output priority -190", services.flatMap(\.output)),
            baseChain("leaving-last", "type nat hook output priority 90", services.flatMap(\.localDNAT)),
            baseChain("stale-own", "type filter hook output priority -90", services.flatMap(\.staleRejects)),
            baseChain("stale-passed", "type filter hook forward priority -90", services.flatMap(\.staleRejects)),
            baseChain("masking", "type nat hook postrouting priority 100", masquerade),
        ]
    }

    private func baseChain(_ name: String, _ type: String, _ lines: [String]) -> Chain {
        chain(name, ["\(type); policy accept;"] + lines, isBaseChain: true)
    }

    /// The rules for one service on this node, grouped by chain.
    private struct ServiceRules {
        /// Rewrites the destination of packets that arrive from elsewhere.
        var prerouting: [String] = []
        /// The final DNAT for local delivery, if no other program's NAT rule has matched.
        var localDNAT: [String] = []
        /// Rejects packets that would reach a program on the holder that fails the service's check.
        var inputRejects: [String] = []
        /// Redirects packets that local programs send.
        var output: [String] = []
        /// Resets local connections whose DNAT target no longer has the service, so that they do not wait for a dead
        /// node.
        var staleRejects: [String] = []
        /// The addresses of the nodes that get the service's new connections, if this node does not have it.
        var remoteAddresses: [IPAddress] = []

        init(_ group: ShareRules.PortGroup, _ generator: IPFamilyRules) {
            let rules = generator.rules
            let port = group.servicePort ?? 0
            let match =
                "\(generator.family) daddr \(generator.floatingSet) tcp dport \(IPFamilyRules.setLiteral(group.ports))"
            let serviceAddresses = generator.isIPv4 ? group.ring.compactMap(generator.address) : []
            let isLocal = group.ring.contains(rules.ownIndex)
            let originalMatch =
                "meta l4proto tcp ct original \(generator.family) daddr \(generator.floatingSet) "
                + "ct original proto-dst \(IPFamilyRules.setLiteral(group.ports))"
            if !serviceAddresses.isEmpty {
                let staleMatch =
                    "ct status dnat ct direction original \(originalMatch) ip daddr != \(IPFamilyRules.setLiteral(serviceAddresses))"
                // A local container has its own address, so in that case reject only connections to nodes: the known
                // ones, and this node's /24, because a restart forgets departed nodes.
                let subnetMatch = generator.address(rules.ownIndex).map { "ip daddr \($0)/24 " }
                let knownNodeMatch =
                    rules.knownNodes.isEmpty
                    ? nil : "ip daddr \(IPFamilyRules.setLiteral(rules.knownNodes)) "
                staleRejects = (isLocal ? [knownNodeMatch, subnetMatch].compactMap { $0 } : [""]).map {
                    "\(staleMatch) \($0)reject with tcp reset"
                }
            } else if group.ring.isEmpty {
                // The holder may have newer information, but a connection through it would hang if the service moved
                // here.
                staleRejects = ["ct state new \(match) \(IPFamilyRules.rejectRules[0])"]
            }
            let lostAddresses = generator.isIPv4 ? group.lostProviders.compactMap(\.ipv4) : []
            if !lostAddresses.isEmpty {
                staleRejects.append(
                    "ct status dnat ct direction original \(originalMatch) "
                        + "ip daddr \(IPFamilyRules.setLiteral(lostAddresses)) reject with tcp reset")
            }
            guard !isLocal else {
                let localAddress = generator.address(rules.ownIndex)
                let rewrite = localAddress.map { "\(generator.family) daddr set \($0) " } ?? ""
                let nat =
                    localAddress.flatMap { generator.isIPv4 ? "dnat to \($0):\(port)" : nil } ?? "redirect to :\(port)"
                prerouting = ["\(match) \(rewrite)tcp dport set \(port)"]
                localDNAT = ["\(originalMatch) \(nat)"]
                output = prerouting
                return
            }
            // IPv6 reaches nodes by link-local address, which is unusable as a DNAT target without an interface.
            let owners = group.ring.filter { group.owners.contains($0) && generator.peerIndices.contains($0) }
            remoteAddresses = generator.isIPv4 ? owners.compactMap(generator.address) : []
            if remoteAddresses.count > 1 {
                let map = remoteAddresses.enumerated().map { "\($0) : \($1)" }.joined(separator: ", ")
                output = ["\(match) dnat to numgen inc mod \(remoteAddresses.count) map { \(map) } : \(port)"]
            } else if let only = remoteAddresses.first {
                output = ["\(match) dnat to \(only):\(port)"]
            }
            prerouting = output.map { "\(generator.otherLinkMatch) \($0)" }
            inputRejects = ["\(match) \(IPFamilyRules.rejectRules[0])"]
        }
    }
}
