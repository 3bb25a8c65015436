internal import Wire

/// Services that only some nodes have, such as the database that may be written to.
///
/// A program may listen at its node's own address alone, and at another port than people connect to. So what arrives at a node
/// that has the service is given the node's own address and that port as its destination. Programs on the nodes use services as
/// well. What they send is given another destination at once, and so is what comes from containers or a VPN: on the holder, whose kernel
/// has the address, it would stay there, and any node may be the holder a moment later.
///
/// A container's port may be published by a DNAT rule for the node's own address, and a connection gets only one DNAT. So the first
/// packet is readdressed before other NAT chains see it, and Bramble's own DNAT comes after them, if none has matched.
extension IPFamilyRules {
    var serviceChains: [(name: String, text: String, isHook: Bool)] {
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
            // Between the following of connections and the change of their destination.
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

    private func baseChain(_ name: String, _ type: String, _ lines: [String]) -> (
        name: String, text: String, isHook: Bool
    ) {
        chain(name, ["\(type); policy accept;"] + lines, isHook: true)
    }

    /// What concerns one of them on this node.
    private struct ServiceRules {
        /// Packets of others that stay here.
        var prerouting: [String] = []
        /// What stays here, and no other program's rule has claimed.
        var localDNAT: [String] = []
        /// What would get to a program on the holder that doesn't pass the check.
        var inputRejects: [String] = []
        /// What this node's own programs send.
        var output: [String] = []
        /// Their connections keep their destination. If the service has moved, they must not wait for a node that may be dead.
        var staleRejects: [String] = []
        /// The nodes that have it, if this one hasn't.
        var remoteAddresses: [IPAddress] = []

        init(_ group: ShareRules.PortGroup, _ rules: IPFamilyRules) {
            let port = group.servicePort ?? 0
            let match = "\(rules.family) daddr \(rules.floatingSet) tcp dport \(IPFamilyRules.setLiteral(group.ports))"
            let serviceAddresses = rules.isIPv4 ? group.ring.compactMap(rules.address) : []
            let isLocal = group.ring.contains(rules.rules.ownIndex)
            let original =
                "meta l4proto tcp ct original \(rules.family) daddr \(rules.floatingSet) "
                + "ct original proto-dst \(IPFamilyRules.setLiteral(group.ports))"
            if !serviceAddresses.isEmpty {
                let staleMatch =
                    "ct status dnat ct direction original \(original) ip daddr != \(IPFamilyRules.setLiteral(serviceAddresses))"
                // A container on this node has an address of its own, so then only nodes are the wrong place: the known ones, and
                // the neighbours of this one, since a restart forgets who is gone.
                let neighbours = rules.address(rules.rules.ownIndex).map { "ip daddr \($0)/24 " }
                let known =
                    rules.rules.knownNodes.isEmpty
                    ? nil : "ip daddr \(IPFamilyRules.setLiteral(rules.rules.knownNodes)) "
                staleRejects = (isLocal ? [known, neighbours].compactMap { $0 } : [""]).map {
                    "\(staleMatch) \($0)reject with tcp reset"
                }
            } else if group.ring.isEmpty {
                // The holder may know more already. But a connection through it would hang if the service moved here.
                staleRejects = ["ct state new \(match) \(IPFamilyRules.rejectRules[0])"]
            }
            guard !isLocal else {
                let localAddress = rules.address(rules.rules.ownIndex)
                let rewrite = localAddress.map { "\(rules.family) daddr set \($0) " } ?? ""
                let nat =
                    localAddress.flatMap { rules.isIPv4 ? "dnat to \($0):\(port)" : nil } ?? "redirect to :\(port)"
                prerouting = ["\(match) \(rewrite)tcp dport set \(port)"]
                localDNAT = ["\(original) \(nat)"]
                output = prerouting
                return
            }
            // IPv6 leads to nodes by their link-local addresses, which mean nothing without an interface.
            remoteAddresses =
                rules.isIPv4 ? group.ring.filter(rules.peerIndices.contains).compactMap(rules.address) : []
            if remoteAddresses.count > 1 {
                let map = remoteAddresses.enumerated().map { "\($0) : \($1)" }.joined(separator: ", ")
                output = ["\(match) dnat to numgen inc mod \(remoteAddresses.count) map { \(map) } : \(port)"]
            } else if let only = remoteAddresses.first {
                output = ["\(match) dnat to \(only):\(port)"]
            }
            prerouting = output.map { "iifname != \"\(rules.rules.interfaceName)\" \($0)" }
            inputRejects = ["\(match) \(IPFamilyRules.rejectRules[0])"]
        }
    }
}
