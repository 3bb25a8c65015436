internal import Wire

/// What no setting shows alone: settings that do not go together.
extension Configuration {
    func reportContradictions(_ reader: inout SettingReader) {
        reportKeys(&reader)
        reportFloatingAddresses(&reader)
        reportRouterIDs(&reader)
        for (index, peer) in cluster.peers.enumerated() where floating.addresses.contains(peer.ip) {
            let complaint = Complaint(
                "is a floating address, which moves from node to node", advice: "Use a node's own address.")
            reader.report("cluster.peers[\(index)]", .string("\(peer)"), complaint)
        }
        reportUnheardAddresses(&reader)
        reportHTTPS(&reader)
    }

    private func reportHTTPS(_ reader: inout SettingReader) {
        for (key, isSet) in [("redirect", https.redirects), ("strict", https.isStrict)] where isSet && !https.isOn {
            let complaint = Complaint("does nothing without HTTPS", advice: "Remove it, or remove enabled = false.")
            reader.report("https.\(key)", .boolean(true), complaint, severity: .warning)
        }
        if https.isOn, https.port == http.port {
            let complaint = Complaint(
                "is the port for HTTPS, too, so there is no HTTPS",
                advice: "Give one of them another port, or set enabled = false under [https].")
            reader.report("http.port", .integer(Int64(http.port)), complaint, severity: .warning)
        }
    }

    private func reportKeys(_ reader: inout SettingReader) {
        if reader.has("cluster", "key"), reader.has("cluster", "keys") {
            let complaint = Complaint(
                "can't be used together with keys", advice: "Only use keys, with the newest key first.")
            reader.report("cluster.key", nil, complaint)
        } else if reader.has("cluster", "keys"), cluster.sealingKeys == nil, !reader.hasErrors(in: "cluster.keys") {
            let complaint = Complaint("is an empty list", advice: "`bramble key new` makes a key.")
            reader.report("cluster.keys", nil, complaint)
        } else if cluster.sealingKeys == nil, !cluster.pairing,
            !["cluster", "[", "key"].contains(where: reader.hasErrors)
        {
            let complaint = Complaint(
                "is missing",
                advice: "Without a key and without pairing, this node only serves a page that says so. "
                    + "Run `bramble key new` once, and put the same key on every node.")
            reader.report(Self.keyPath, nil, complaint, severity: .warning)
        }
    }

    /// The path that the warning of a missing key has.
    public static let keyPath = "cluster.key"

    private func reportFloatingAddresses(_ reader: inout SettingReader) {
        if reader.has("floating", "address"), reader.has("floating", "addresses") {
            let complaint = Complaint(
                "can't be used together with addresses", advice: "Only use addresses, and list all of them there.")
            reader.report("floating.address", nil, complaint)
        }
        if floating.isAutomatic, floating.mode == .standard {
            let complaint = Complaint(
                "is \"standard\", but no address is set: the other routers in the group must know it in advance",
                advice: "Set the addresses in [floating] addresses.")
            reader.report("floating.mode", nil, complaint)
        }
        if cluster.unicastOnly, cluster.peers.isEmpty {
            let complaint = Complaint(
                "keeps this node from finding other nodes", advice: "List them in [cluster] peers.")
            reader.report("cluster.unicast_only", .boolean(true), complaint)
        }
        if floating.trackWeight > 0, floating.trackInterfaces.isEmpty {
            let complaint = Complaint(
                "does nothing without track_interfaces", advice: "Set the interfaces, or remove the weight.")
            reader.report("floating.track_weight", nil, complaint, severity: .warning)
        }
        if floating.preemptDelay > .zero, !floating.preempt {
            let complaint = Complaint("does nothing without preempt = true")
            reader.report("floating.preempt_delay", nil, complaint, severity: .warning)
        }
    }

    private func reportRouterIDs(_ reader: inout SettingReader) {
        let count = floating.addresses.count + (floating.isAutomatic ? 1 : 0)
        let last = Int(floating.routerID) + count - 1
        guard last > 255, floating.mode == .sealed else { return }
        let complaint = Complaint(
            "is too high for \(count) addresses: each one gets the next number, so the last would be \(last), "
                + "and 255 is the highest",
            advice: "Use \(max(1, 256 - count)) or less.")
        reader.report("floating.router_id", .integer(Int64(floating.routerID)), complaint)
    }

    /// A web server that listens on some addresses only must listen on the floating ones, or nobody is served there.
    private func reportUnheardAddresses(_ reader: inout SettingReader) {
        let heard = http.addresses
        guard !heard.isEmpty, !heard.contains(.v4(0)), !heard.contains(.v6(0, 0)) else { return }
        for address in floating.addresses where !heard.contains(address) {
            let complaint = Complaint(
                "doesn't include the floating address \(address), so nobody can open the site there",
                advice: "Add \"\(address)\", or leave the list empty to listen on all addresses.")
            reader.report("http.addresses", nil, complaint, severity: .warning)
        }
        if floating.isAutomatic {
            let complaint = Complaint(
                "doesn't include the floating address that comes from your router, so nobody can open the site there",
                advice:
                    "Leave the list empty to listen on all addresses, or set a fixed address in [floating] addresses.")
            reader.report("http.addresses", nil, complaint, severity: .warning)
        }
    }
}
