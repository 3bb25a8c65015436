public import Balancing
public import ClusterState
public import Membership
public import Publishing
public import Releases
public import VRRP
public import Wire

/// The destination of a datagram.
public enum Destination: Hashable, Sendable {
    /// Unicast to one node.
    case address(SocketAddress)
    /// Multicast on every interface. Reaches every node of every cluster on the link.
    case multicast
    /// Broadcast and multicast on every interface, for discovery on networks that drop one of the two.
    case broadcast
}

/// The remote end of a lifeline: an idle TCP connection that closes when the peer's process exits.
public struct LifelinePeer: Hashable, Sendable {
    /// The peer's node ID.
    public let node: NodeID
    /// The peer's gossip address. Lifelines connect to the TCP port with the same number.
    public let address: SocketAddress

    /// Creates a peer.
    public init(node: NodeID, address: SocketAddress) {
        self.node = node
        self.address = address
    }
}

/// A side effect that the node asks the daemon or the simulator to perform. The node does no I/O itself.
public enum Action: Sendable {
    /// Send a sealed datagram: one that is encrypted and authenticated with the cluster key.
    case send([UInt8], to: Destination)
    /// Send a plain VRRP advertisement from this node's primary address on the virtual router's link. Standard mode
    /// only (RFC 9568 §5.1).
    case advertise(Advertisement)
    /// Add the address to its interface, or extend its lifetime. Repeated while the node is Active (VRRP's master).
    case claim(FloatingAddress)
    /// Remove the address from its interface.
    case release(FloatingAddress)
    /// Release the address gracefully to a successor, so that requests in flight can finish. Call `didRelinquish` once
    /// this node no longer answers for the address.
    case relinquish(FloatingAddress)
    /// Prepare to take the address over from the node at `from`, so that existing connections stay on that node. Call
    /// `didPrepareTakeover` on success or failure; the claim waits for that call, but only for a few intervals.
    case prepareTakeover(FloatingAddress, from: SocketAddress)
    /// Apply this load sharing plan for the floating addresses, or stop sharing if it is nil, then call
    /// `didApplySharePlan`. Existing connections continue.
    case applySharePlan(SharePlan?)
    /// Accept the new web connections that would go to this node here, at once: applying a plan takes longer. With
    /// `replaysSYNs`, also accept those whose SYN has been forwarded to it in vain.
    case divertConnections(from: ShareAddress, replaysSYNs: Bool)
    /// Send tickle ACKs to the clients of these connections of a lost node. `isRepeat` is false in the first round.
    case tickle([ClientConnection], of: NodeID, isRepeat: Bool)
    /// Send a sealed datagram from a floating address that another node holds.
    case sendFrom(IPAddress, [UInt8], to: SocketAddress)
    /// Keep a lifeline open to exactly these nodes.
    case setLifelines([LifelinePeer])
    /// Probe the peer's kernel over the lifeline. If it acknowledges, call `livenessProbeSucceeded` before the next
    /// `deadlineReached`.
    case probeLiveness(NodeID)
    /// Try a TCP connection to the target's gossip port number, and report the result with `tcpProbeCompleted`.
    case probeTCP(TCPProbeTarget)
    /// Announce the address to the LAN by gratuitous ARP or an unsolicited neighbour advertisement.
    case announce(FloatingAddress)
    /// Replace the peer list on disk.
    case storePeers([KnownPeer])
    /// Send a message to a DHCP server.
    case sendDHCP(OutgoingDHCPMessage)
    /// Replace the cluster's DHCP lease record on disk.
    case storeLease(LeaseRecord)
    /// Replace the key ring on disk, then call `keysStored` or `keysNotStored`.
    case storeKeys(KeyRing)
    /// Move the stored keys out of use, because the node has left their cluster. An operator can still recover them.
    case archiveKeys
    /// Replace the pairing record on disk, after any pending key write, then call `pairingStored` or
    /// `pairingNotStored`.
    case storePairing(PairingRecord)
    /// Download a release, replacing any earlier fetch, and report progress with `updateSite`. `sources` have the whole
    /// release; `receivers` are downloading it too.
    case fetch(PublishedRelease, sources: [SitePeer], receivers: [SitePeer])
    /// Download another release while there is nothing to `fetch`, and report progress with `updateSite`.
    case prefetch(PublishedRelease, sources: [SitePeer], receivers: [SitePeer])
    /// Cancel the current `prefetch`.
    case stopPrefetching
    /// Start serving a release that is on disk, then call `SiteReplication.activationCompleted`.
    case serve(PublishedRelease)
    /// Serve exactly these drafts, to clients that have their keys.
    case serveDrafts([SiteDraft])
    /// Serve exactly these per-host sites.
    case serveHosts([HostedSite])
    /// These releases are no longer retained, so their files may be deleted.
    case removeReleases([ReleaseID])
    /// Start or stop serving the site to clients.
    case setSiteAccess(SiteAccess)
    /// Write the replicated state to disk, then call `SiteReplication.persistCompleted` or `persistFailed`.
    case storeSite([UInt8], sequence: UInt32)
    /// Execute a task of the settings replica, and report the result with `updateSettings`.
    case settings(SettingsTask)
    /// Replace a node's app upstreams with the ones it reported. `at` is the node's gossip address.
    case setUpstreams([UpstreamReport], of: NodeID, at: SocketAddress)
    /// Remove the app upstreams of a node that is no longer reachable.
    case removeUpstreams(of: NodeID)
    /// Record the last hour's app traffic from one node's clients, which is that node's part of the cluster total.
    case recordTraffic([UpstreamTraffic], of: NodeID)
    /// Replace the list of app programs that a node runs.
    case recordPrograms([ProgramReport], of: NodeID)
    /// Record the state of a peer's tunnel connectors.
    case recordConnectors(ConnectorMessage, of: NodeID)
    /// Handle a peer's message about vitals or events.
    case receiveTelemetry([UInt8], from: NodeID)
    /// Accept the TLS session tickets that a peer has sealed with this key.
    case addTicketKey([UInt8])
    /// Replace the list of floating addresses.
    case setFloatingAddresses([FloatingAddress])
    /// Show this signal on the status lights.
    case showSignal(Signal)
    /// Log an event for the operator.
    case log(Event)
    /// Restart with a new node ID, because another node uses the current one.
    case restartWithNewID
}
