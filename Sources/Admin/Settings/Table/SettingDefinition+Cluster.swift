internal import Wire

/// The rows of the settings table for cluster membership and the floating addresses.
extension SettingDefinition {
    /// `[cluster]`
    static let cluster: [Self] = [
        Self(
            "cluster.key", .string, [.node, .mustMatch, .secret, .reloadable], alternativeKey: "keys",
            listedAs: "cluster.keys",
            read: { $0.readClusterKeys(&$1) },
            format: { TOMLNode.list($0.cluster.sealingKeys?.keys.map(\.fingerprint) ?? []) },
            copy: { $0.cluster.sealingKeys = $1.cluster.sealingKeys },
            example: "\"bramble-key-…\"",
            help: "the [cluster key](keys.md). Without one, nodes agree on a key by pairing. `keys = [\"newest\", "
                + "\"older\"]` accepts several",
            comment: "The cluster key. Anyone who has it can join, so keep it secret. `bramble key new` makes one. "
                + "Without a key, nodes that\nyou start within three minutes of each other agree on one.\nTo accept "
                + "older keys, too, use this instead: keys = [\"newest\", \"older\"]."),
        Self(
            "cluster.pairing", \.cluster.allowsPairing, .boolean, [.node],
            help: "whether this node lets in nodes that have no key: [automatically or when you admit "
                + "them](keys.md#pairing)",
            comment: "Whether nodes without a key can join: automatically in the first few minutes, later with "
                + "`bramble admit`."),
        Self(
            "cluster.port", \.cluster.port, .port, [.node, .mustMatch],
            help: "the UDP and TCP port that the nodes use to talk to each other. They copy the site to each other "
                + "over the next TCP port. Must be the same on all",
            comment: "The port on which the nodes talk to each other, UDP and TCP."),
        Self(
            "cluster.peers", .list, [.node], read: { $0.readPeers(&$1) }, format: { TOMLNode.list($0.cluster.peers) },
            help: "addresses of nodes that broadcasts don't reach: `[\"10.0.7.2\", \"10.0.7.3:7373\"]`",
            comment: "Addresses of nodes in other networks, where broadcast and multicast don't reach, such as "
                + "[\"10.0.7.2\", \"10.0.7.3:7373\"]."),
        Self(
            "cluster.interfaces", \.cluster.interfaces, .list(SettingParser.interfaceName), [.node],
            defaultDescription: "all",
            help: "the network interfaces to use: `[\"eth0\"]`",
            comment: "The network interfaces to use, such as [\"eth0\"]. Default: all of them."),
        Self(
            "cluster.unicast_only", \.cluster.unicastOnly, .boolean, [.node],
            help: "never sends broadcasts or multicasts. Then nodes only find the ones in `peers`",
            comment: "Whether to send no broadcast or multicast. The node then only finds the nodes in peers."),
    ]

    /// `[floating]`
    static let floating: [Self] = [
        Self(
            "floating.mode", \.floating.mode, .choice, [.reloadable, .locksOut],
            help: "`\"sealed\"` is encrypted, and for Bramble only. `\"standard\"` is plain VRRP, for [keepalived or "
                + "a router](keepalived.md)",
            comment: "\"sealed\": nobody without the cluster key can fake the nodes' messages. \"standard\": "
                + "keepalived or a router can take part."),
        Self(
            "floating.addresses", .list, [.reloadable, .locksOut], alternativeKey: "address",
            read: { $0.readFloatingAddresses(&$1) },
            format: {
                TOMLNode.list(($0.floating.usesDHCP ? ["auto"] : []) + $0.floating.addresses.map(\.description))
            },
            copy: { ($0.floating.addresses, $0.floating.usesDHCP) = ($1.floating.addresses, $1.floating.usesDHCP) },
            help: "the [floating addresses](pis.md#the-floating-address), IPv4 or IPv6. `\"auto\"` asks your router "
                + "for one, `[]` means none. For just one, `address = \"192.168.1.250\"` works too",
            comment: "The address of your site; a running node always has it. \"auto\" asks your router for one. You "
                + "can also choose a free\naddress of your network that the router doesn't give to other devices, "
                + "such as [\"192.168.1.250\"]. [] for none."),
        Self(
            "floating.interface", \.floating.interface, .optional(.string(SettingParser.interfaceName)), [.node],
            defaultDescription: "automatic", example: "\"eth0\"",
            help: "the interface that gets the floating addresses. Normally it's the one in the same network",
            comment: "The network interface for these addresses. Default: the one in the same network."),
        Self(
            "floating.priority", \.floating.priority, .integer(1...254), [.node, .reloadable],
            help: "who takes over when the leader is gone: the node with the highest number, from 1 to 254",
            comment: "Which node leads first: the one with the highest priority, 1 to 254."),
        Self(
            "floating.interval", \.floating.interval, .centiseconds, [.reloadable],
            help: "how often the leader says that it's alive, from 10 ms to 40.95 s. "
                + "[Slow links get more time](failures.md#slow-and-bad-links) only with the default",
            comment: "How often the leader tells the other nodes that it is alive, \"10ms\" to \"40s\"."),
        Self(
            "floating.preempt", \.floating.preempt, .boolean, [.reloadable],
            help: "whether a node with a higher priority also takes over from a healthy leader",
            comment: "Whether a node with a higher priority takes over from a healthy leader, and how long it waits "
                + "before it does."),
        Self(
            "floating.preempt_delay", \.floating.preemptDelay, .duration(from: .zero, to: .seconds(1000)),
            [.reloadable],
            help: "with `preempt`, how long that node waits before it takes over"),
        Self(
            "floating.router_id", \.floating.routerID, .integer(1...255), [.reloadable, .locksOut],
            help: "the VRRP group number (VRID) of the first floating address. The others count up from there. In "
                + "standard mode, all have the same",
            comment: "The VRRP number (VRID) of the first address; each further address has the next one. In standard "
                + "mode, all share it."),
        Self(
            "floating.checksum", \.floating.checksum, .choice, [.reloadable, .locksOut],
            help: "in standard mode, how the IPv4 checksum is calculated: like keepalived does, or with `\"message\"` "
                + "[like the RFC says](keepalived.md#what-to-watch-out-for)",
            comment: "In standard mode, what the IPv4 checksum covers: \"pseudo_header\" (like keepalived) or "
                + "\"message\"."),
        Self(
            "floating.spread", \.floating.spreadsAddresses, .boolean, [.reloadable],
            help: "spreads several floating addresses evenly across the nodes. If a node has too many, one address "
                + "moves every few seconds until they're evenly spread. Has no effect with `preempt` or in standard "
                + "mode",
            comment: "Whether to spread several addresses over the nodes."),
        Self(
            "floating.share", \.floating.sharesLoad, .boolean, [.reloadable],
            help: "whether [all nodes answer](#all-nodes-answer) at the floating address",
            comment: "Whether all nodes on a cable answer visitors at the address, and how many visitors this node "
                + "gets: with 2, it gets twice as\nmany as a node with 1."),
        Self(
            "floating.share_by", \.floating.shareBy, .choice, [.reloadable],
            help: "`\"visitor\"` picks a node for each visitor's address, `\"connection\"` for each connection",
            comment: "What is shared: each \"visitor\" always gets to the same node, or each \"connection\" to any."),
        Self(
            "floating.weight", \.floating.weight, .integer(1...100), [.node, .reloadable],
            help: "how many visitors this node gets compared to the others, from 1 to 100. Give a faster Pi more"),
        Self(
            "floating.lease_mac", \.floating.leaseMAC, .choice, [.reloadable, .locksOut],
            help: "whether the address from your router stays at "
                + "[the cluster's MAC address](#a-mac-address-for-the-floating-address): "
                + "`\"always\"`, `\"never\"`, or `\"auto\"` for new clusters only",
            comment: "Whether the address from your router stays at the cluster's MAC address: "
                + "\"always\", \"never\", or \"auto\" (new clusters)."),
        Self(
            "floating.virtual_mac", \.floating.usesVirtualMAC, .boolean, [.reloadable, .locksOut],
            help: "gives the floating address [a MAC address of its own](#a-mac-address-for-the-floating-address)",
            comment: "Whether the address keeps the same MAC address when it moves to another node. Only for wired "
                + "interfaces."),
        Self(
            "floating.track_interfaces", \.floating.trackInterfaces, .list(SettingParser.interfaceName),
            [.node, .reloadable],
            help: "interfaces that must have a link, besides the one with the floating address: `[\"eth1\"]`",
            comment: "Other interfaces that must be connected, too, such as [\"eth1\"]. For each one that is down, "
                + "the node's priority drops by\ntrack_weight; with 0, the node can't have the address until the "
                + "interface is back."),
        Self(
            "floating.track_weight", \.floating.trackWeight, .integer(0...253), [.reloadable],
            help: "what happens if one of them is down. `0`: this node can't be leader. Any other number is taken off "
                + "its priority; a running leader is then only replaced if `preempt` is on"),
        Self(
            "floating.mdns", \.floating.mdnsName, .string(SettingParser.mdnsLabel) { $0 ?? "off" },
            [.reloadable, .locksOut],
            help: "the name in `.local` that points to the floating address. `\"off\"` for none",
            comment: "The name of your site on your network: http://bramble.local/. \"off\" for none. A second "
                + "cluster on the same network needs\nanother name."),
    ]
}
