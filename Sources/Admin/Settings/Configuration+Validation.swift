internal import Wire

/// Cross-field validation: finds settings that are valid on their own but conflict with each other.
extension Configuration {
    func validateCombinations(_ reader: inout SettingReader) {
        validateKeys(&reader)
        validateFloatingAddresses(&reader)
        validateRouterIDs(&reader)
        for (index, peer) in cluster.peers.enumerated() where floating.addresses.contains(peer.ip) {
            let problem = SettingProblem(
                "is a floating address, which moves from node to node", advice: "Use a node's own address.")
            reader.report("cluster.peers[\(index)]", .string("\(peer)"), problem)
        }
        validateListenAddresses(&reader)
        validateHTTPS(&reader)
    }

    private func validateHTTPS(_ reader: inout SettingReader) {
        for (key, isSet) in [("redirect", https.redirectsHTTP), ("strict", https.usesHSTS)]
        where isSet && !https.isEnabled {
            let problem = SettingProblem("does nothing without HTTPS", advice: "Remove it, or remove enabled = false.")
            reader.report("https.\(key)", .boolean(true), problem, severity: .warning)
        }
        if https.isEnabled, https.port == http.port {
            let problem = SettingProblem(
                "is the port for HTTPS, too, so there is no HTTPS",
                advice: "Give one of them another port, or set enabled = false under [https].")
            reader.report("http.port", .integer(Int64(http.port)), problem, severity: .warning)
        }
    }

    private func validateKeys(_ reader: inout SettingReader) {
        if reader.hasKey("cluster", "key"), reader.hasKey("cluster", "keys") {
            let problem = SettingProblem(
                "can't be used together with keys", advice: "Only use keys, with the newest key first.")
            reader.report("cluster.key", nil, problem)
        } else if reader.hasKey("cluster", "keys"), cluster.sealingKeys == nil, !reader.hasErrors(in: "cluster.keys") {
            let problem = SettingProblem("is an empty list", advice: "`bramble key new` makes a key.")
            reader.report("cluster.keys", nil, problem)
        } else if cluster.sealingKeys == nil, !cluster.allowsPairing,
            !["cluster", "[", "key"].contains(where: reader.hasErrors)
        {
            let problem = SettingProblem(
                "is missing",
                advice: "Without a key and without pairing, this node only serves a page that says so. "
                    + "Run `bramble key new` once, and put the same key on every node.")
            reader.report(Self.clusterKeySetting, nil, problem, severity: .warning)
        }
    }

    /// The `ConfigurationProblem.path` of the warning about a missing cluster key.
    public static let clusterKeySetting = "cluster.key"

    private func validateFloatingAddresses(_ reader: inout SettingReader) {
        if reader.hasKey("floating", "address"), reader.hasKey("floating", "addresses") {
            let problem = SettingProblem(
                "can't be used together with addresses", advice: "Only use addresses, and list all of them there.")
            reader.report("floating.address", nil, problem)
        }
        if floating.usesDHCP, floating.mode == .standard {
            let problem = SettingProblem(
                "is \"standard\", but no address is set: the other routers in the group must know it in advance",
                advice: "Set the addresses in [floating] addresses.")
            reader.report("floating.mode", nil, problem)
        }
        if cluster.unicastOnly, cluster.peers.isEmpty {
            let problem = SettingProblem(
                "doesn't let this node find other nodes", advice: "List them in [cluster] peers.")
            reader.report("cluster.unicast_only", .boolean(true), problem)
        }
        if floating.trackWeight > 0, floating.trackInterfaces.isEmpty {
            let problem = SettingProblem(
                "does nothing without track_interfaces", advice: "Set the interfaces, or remove the weight.")
            reader.report("floating.track_weight", nil, problem, severity: .warning)
        }
        if floating.preemptDelay > .zero, !floating.preempt {
            let problem = SettingProblem("does nothing without preempt = true")
            reader.report("floating.preempt_delay", nil, problem, severity: .warning)
        }
    }

    /// Reports a `router_id` that leaves too few VRIDs for the addresses.
    private func validateRouterIDs(_ reader: inout SettingReader) {
        let count = floating.addresses.count + (floating.usesDHCP ? 1 : 0)
        let lastRouterID = Int(floating.routerID) + count - 1
        guard lastRouterID > 255, floating.mode == .sealed else { return }
        let problem = SettingProblem(
            "is too high for \(count) addresses: each one gets the next number, so the last would be \(lastRouterID), "
                + "and 255 is the highest",
            advice: "Use \(max(1, 256 - count)) or less.")
        reader.report("floating.router_id", .integer(Int64(floating.routerID)), problem)
    }

    /// Warns if the web server listens on specific addresses that don't include the floating addresses.
    private func validateListenAddresses(_ reader: inout SettingReader) {
        let listenAddresses = http.addresses
        guard !listenAddresses.isEmpty, !listenAddresses.contains(.v4(0)), !listenAddresses.contains(.v6(0, 0)) else {
            return
        }
        for address in floating.addresses where !listenAddresses.contains(address) {
            let problem = SettingProblem(
                "doesn't include the floating address \(address), so nobody can open the site there",
                advice: "Add \"\(address)\", or leave the list empty to listen on all addresses.")
            reader.report("http.addresses", nil, problem, severity: .warning)
        }
        if floating.usesDHCP {
            let problem = SettingProblem(
                "doesn't include the floating address that comes from your router, so nobody can open the site there",
                advice:
                    "Leave the list empty to listen on all addresses, or set a fixed address in [floating] addresses.")
            reader.report("http.addresses", nil, problem, severity: .warning)
        }
    }
}
