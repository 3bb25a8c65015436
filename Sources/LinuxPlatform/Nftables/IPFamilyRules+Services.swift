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
extension FamilyRules {
    var serviceChains: [(name: String, text: String, isHook: Bool)] {
        let numbers = rules.groups.indices.filter { rules.groups[$0].service != nil }
        guard !numbers.isEmpty else { return [] }
        let services = numbers.map { Service(rules.groups[$0], self) }
        let elsewhere = services.flatMap(\.elsewhere)
        let masking =
            elsewhere.isEmpty
            ? [] : ["ct original ip daddr \(here) ip daddr \(Self.set(elsewhere)) ct status dnat masquerade"]
        return [
            // Between the following of connections and the change of their destination.
            entry("services", priority: -150, for: numbers),
            hook("arriving", "type nat hook prerouting priority -190", services.flatMap(\.arriving)),
            hook("arriving-last", "type nat hook prerouting priority 90", services.flatMap(\.delivery)),
            hook("unwelcome", "type filter hook input priority -310", services.flatMap(\.unwelcome)),
            hook("leaving", "type nat hook output priority -190", services.flatMap(\.leaving)),
            hook("leaving-last", "type nat hook output priority 90", services.flatMap(\.delivery)),
            hook("stale-own", "type filter hook output priority -90", services.flatMap(\.stale)),
            hook("stale-passed", "type filter hook forward priority -90", services.flatMap(\.stale)),
            hook("masking", "type nat hook postrouting priority 100", masking),
        ]
    }

    private func hook(_ name: String, _ type: String, _ lines: [String]) -> (name: String, text: String, isHook: Bool) {
        chain(name, ["\(type); policy accept;"] + lines, isHook: true)
    }

    /// What concerns one of them on this node.
    private struct Service {
        /// Packets of others that stay here.
        var arriving: [String] = []
        /// What stays here, and no other program's rule has claimed.
        var delivery: [String] = []
        /// What would get to a program on the holder that doesn't pass the check.
        var unwelcome: [String] = []
        /// What this node's own programs send.
        var leaving: [String] = []
        /// Their connections keep their destination. If the service has moved, they must not wait for a node that may be dead.
        var stale: [String] = []
        /// The nodes that have it, if this one hasn't.
        var elsewhere: [IPAddress] = []

        init(_ group: ShareRules.Group, _ rules: FamilyRules) {
            let port = group.service ?? 0
            let match = "\(rules.family) daddr \(rules.here) tcp dport \(FamilyRules.set(group.ports))"
            let homes = rules.isIPv4 ? group.ring.compactMap(rules.address) : []
            let isHere = group.ring.contains(rules.rules.own)
            let original =
                "meta l4proto tcp ct original \(rules.family) daddr \(rules.here) "
                + "ct original proto-dst \(FamilyRules.set(group.ports))"
            if !homes.isEmpty {
                let elsewhere = "ct status dnat ct direction original \(original) ip daddr != \(FamilyRules.set(homes))"
                // A container on this node has an address of its own, so then only nodes are the wrong place: the known ones, and
                // the neighbours of this one, since a restart forgets who is gone.
                let neighbours = rules.address(rules.rules.own).map { "ip daddr \($0)/24 " }
                let known =
                    rules.rules.knownNodes.isEmpty ? nil : "ip daddr \(FamilyRules.set(rules.rules.knownNodes)) "
                stale = (isHere ? [known, neighbours].compactMap { $0 } : [""]).map {
                    "\(elsewhere) \($0)reject with tcp reset"
                }
            } else if group.ring.isEmpty {
                // The holder may know more already. But a connection through it would hang if the service moved here.
                stale = ["ct state new \(match) \(FamilyRules.refusal[0])"]
            }
            guard !isHere else {
                let own = rules.address(rules.rules.own)
                let readdressing = own.map { "\(rules.family) daddr set \($0) " } ?? ""
                let change = own.flatMap { rules.isIPv4 ? "dnat to \($0):\(port)" : nil } ?? "redirect to :\(port)"
                arriving = ["\(match) \(readdressing)tcp dport set \(port)"]
                delivery = ["\(original) \(change)"]
                leaving = arriving
                return
            }
            // IPv6 leads to nodes by their link-local addresses, which mean nothing without an interface.
            elsewhere = rules.isIPv4 ? group.ring.filter(rules.others.contains).compactMap(rules.address) : []
            if elsewhere.count > 1 {
                let map = elsewhere.enumerated().map { "\($0) : \($1)" }.joined(separator: ", ")
                leaving = ["\(match) dnat to numgen inc mod \(elsewhere.count) map { \(map) } : \(port)"]
            } else if let only = elsewhere.first {
                leaving = ["\(match) dnat to \(only):\(port)"]
            }
            arriving = leaving.map { "iifname != \"\(rules.rules.link)\" \($0)" }
            unwelcome = ["\(match) \(FamilyRules.refusal[0])"]
        }
    }
}
