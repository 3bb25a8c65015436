public import DHCP
internal import Wire

/// The network link on which a node can run the DHCP client.
public struct LeaseLink: Hashable, Sendable {
    /// The interface's own MAC address, if the link rejects frames from other source addresses. DHCP messages then
    /// come from this address and ask for broadcast replies. Nil if the cluster's MAC address can be used.
    public var ownHardwareAddress: [UInt8]?
    /// The IPv4 networks of the link.
    public var networks: [DHCPClient.Network]
    /// This machine's own IPv4 addresses.
    public var localAddresses: Set<UInt32>

    /// Creates a link description.
    public init(ownHardwareAddress: [UInt8]?, networks: [DHCPClient.Network], localAddresses: Set<UInt32>) {
        self.ownHardwareAddress = ownHardwareAddress
        self.networks = networks
        self.localAddresses = localAddresses
    }

    /// Whether the leased address is in a subnet of the link, and isn't this machine's own.
    func fits(_ lease: DHCPLease) -> Bool {
        networks.contains { $0.contains(lease.address) } && !localAddresses.contains(lease.address)
    }
}

/// An outgoing DHCP message.
public struct OutgoingDHCPMessage: Hashable, Sendable {
    /// The UDP payload, sent from port 68 to port 67.
    public var message: [UInt8]
    /// Where to send the message.
    public var destination: DHCPClient.Destination
    /// The message's `chaddr`.
    public var hardwareAddress: [UInt8]
}

/// One node's state for the cluster's DHCP lease.
///
/// Only one node needs to run the DHCP client at a time: the holder of the address or, without a lease, the node that
/// is searching for one. Two nodes that do so at once get the same address, because the server sees them as one client.
struct LeaseManager: Sendable {
    /// The VRID of the leased address.
    var virtualRouterID: UInt8
    var replica: LeaseReplica
    /// The DHCP client; nil while this node does not talk to the server.
    var client: DHCPClient?
    /// The link for DHCP, if this node has one.
    var link: LeaseLink?
    /// Why `link` is nil.
    var linkProblem = "the network hasn't been checked yet"
    /// Whether the link has changed since a server last confirmed the lease.
    var needsConfirmation = false
    /// When this node starts searching for an address, unless another node does first.
    var searchAt: Instant?
    /// When to resend the record to peers, while this node runs the client.
    var resendAt: Instant?
    /// The leased address that currently has a virtual router.
    var installedAddress: FloatingAddress?
    /// When this node recently declined addresses that were already in use.
    private var recentDeclines: [Instant] = []
    /// The last reported search of another node, to which this node defers.
    var peerSearch: PeerSearch?
    /// Why the last offer to this node was unusable.
    var offerProblem: DHCPLease.OfferError?
    /// Whether the lack of a server response has been logged.
    var hasLoggedNoResponse = false
    var random: SeededGenerator

    /// Another node's attempt to obtain a lease from a DHCP server.
    struct PeerSearch: Sendable {
        let node: NodeID
        let search: LeaseMessage.Search
        let expiresAt: Instant
    }

    /// How often the node that runs the client sends its record to peers.
    static let resendInterval = Duration.seconds(3)
    /// How long a silent peer is assumed to be still searching.
    static let peerSearchTimeout = Duration.seconds(10)
    /// How long a node listens to peers before it searches. Each rank adds `rankDelay`.
    static let listenDelay = Duration.seconds(1)
    static let rankDelay = Duration.seconds(5)
    /// After this many unanswered requests (about a minute), a node lets another try, and itself waits
    /// `searchCooldown`.
    static let maxUnansweredRequests = 4
    static let searchCooldown = Duration.seconds(60)

    /// Counts one DHCPDECLINE against the limit of three per hour, and returns whether it is allowed.
    ///
    /// A node cut off from its cluster mistakes the holder for a foreign host, and must not decline the server's whole
    /// pool.
    mutating func consumeDeclineQuota(at now: Instant) -> Bool {
        recentDeclines.removeAll { $0.advanced(by: .seconds(3600)) <= now }
        guard recentDeclines.count < 3 else { return false }
        recentDeclines.append(now)
        return true
    }

    init(virtualRouterID: UInt8, stored: LeaseRecord?, key: ClusterKey, random: SeededGenerator) {
        self.virtualRouterID = virtualRouterID
        replica = LeaseReplica(stored: stored, key: key)
        self.random = random
    }

    /// The current lease record.
    var record: LeaseRecord { replica.record }

    /// Replaces the record with one that supersedes it. A live lease ends the search for an address.
    mutating func apply(_ record: LeaseRecord, into actions: inout [Action]) {
        if record.liveLease != nil { (hasLoggedNoResponse, offerProblem, peerSearch) = (false, nil, nil) }
        needsConfirmation = false
        let before = self.record
        replica.apply(record, runsClient: client != nil, into: &actions)
        // A running client would keep its identity, and the address that it asks for.
        if record.identity != before.identity || (!record.isLive && record.lease?.address != before.lease?.address) {
            client = nil
        }
    }

    /// Merges a peer's record and search, and returns whether the peer needs the local record.
    mutating func merge(_ message: LeaseMessage, from peer: NodeID, at now: Instant, into actions: inout [Action])
        -> Bool
    {
        var other = message.record
        if replica.isFromBlankNode(other, sender: peer) {
            // Only a live record can supersede it, so wait for the server. That also works on earlier versions.
            if record.isLive { replica.advanceVersion(past: other) }
            return record.isLive
        }
        if !message.hasPreference { other.inheritPreference(from: record) }
        let didDisagree = replica.mergePreference(with: &other, into: &actions)
        if let search = message.search {
            peerSearch = PeerSearch(node: peer, search: search, expiresAt: now.advanced(by: Self.peerSearchTimeout))
        } else if peerSearch?.node == peer {
            peerSearch = nil
        }
        if other.supersedes(record) { apply(other, into: &actions) }
        guard record.supersedes(other) else { return didDisagree }
        replica.advanceVersion(past: other)
        return true
    }

    /// Whether `other` would replace a lease that fits this node's link with one that doesn't.
    func isFromOtherNetwork(_ other: LeaseRecord) -> Bool {
        guard let link, let own = record.liveLease, let theirs = other.liveLease else { return false }
        return link.fits(own) && !link.fits(theirs)
    }

    /// Whether a holder that resumes the lease must contact a server at once. A move to or from Wi-Fi changes the
    /// MAC address, and some routers send only to the one in the lease.
    var needsRebind: Bool {
        needsConfirmation || (client == nil && (record.isFromWiFi || link?.ownHardwareAddress != nil))
    }

    /// The leased address, while the lease is valid.
    var address: FloatingAddress? {
        record.liveLease.map { FloatingAddress(ip: .v4($0.address), virtualRouterID: virtualRouterID) }
    }

    /// The progress of this node's search; nil if it is not searching.
    var search: LeaseMessage.Search? {
        guard let client, client.lease == nil else { return nil }
        return LeaseMessage.Search(unanswered: UInt16(clamping: client.unansweredCount), offerProblem: offerProblem)
    }

    var nextDeadline: Instant? {
        [
            client?.nextDeadline, searchAt, client == nil ? nil : resendAt, peerSearch?.expiresAt,
            record.liveLease?.expiresAt,
        ]
        .compactMap { $0 }.min()
    }

    /// Creates a DHCP client for the link that rejects offers of the members' own addresses.
    mutating func makeClient(on link: LeaseLink, members: [SocketAddress]) -> DHCPClient {
        var identity = DHCPClient.Identity(
            clientIdentifier: record.identity.clientIdentifier,
            hardwareAddress: link.ownHardwareAddress ?? record.identity.hardwareAddress,
            wantsBroadcast: link.ownHardwareAddress != nil, hostName: "bramble")
        if link.ownHardwareAddress != nil { identity.fallbackHardwareAddress = record.identity.hardwareAddress }
        return DHCPClient(
            identity, constraints: Self.addressConstraints(link, members), random: SeededGenerator(seed: random.next()))
    }

    /// The networks in which an offered address must lie, and the nodes' own addresses, which it must not be.
    static func addressConstraints(_ link: LeaseLink, _ members: [SocketAddress]) -> DHCPClient.AddressConstraints {
        var taken = link.localAddresses
        for case .v4(let address) in members.map(\.ip) { taken.insert(address) }
        return DHCPClient.AddressConstraints(networks: link.networks, nodeAddresses: taken)
    }
}
