internal import Membership
internal import Wire

/// A cached summary of the other members, for the election and the lights. *Present* means alive or suspect.
///
/// It is rebuilt only when a member changes, because it is read on every event, including 50 advertisements per second.
struct MembershipView: Sendable {
    /// Another member.
    struct Peer: Hashable, Sendable {
        let node: NodeID
        let address: SocketAddress?
        /// The peer's VRRP priority.
        let priority: UInt8
        /// Nil if the peer's version doesn't say.
        let isOnWiFi: Bool?

        init(_ member: Member) {
            (node, address, priority) = (member.id, member.address, member.info.priority)
            isOnWiFi = member.info.reportsMedium ? member.info.isOnWiFi : nil
        }
    }

    /// The peers that can take over (alive, serving and not drained), sorted by node ID.
    let candidates: [Peer]
    /// The peers that are alive or suspect, sorted by node ID.
    let presentPeers: [Peer]
    /// Whether any peer is alive or suspect.
    var hasPresentPeers: Bool { !presentPeers.isEmpty }
    /// The peers that say that they are on Wi-Fi.
    let wifiPeers: Set<NodeID>
    /// The number of peers, including dead ones.
    let peerCount: Int
    /// Whether any peer is dead.
    let hasDeadPeers: Bool
    /// The full membership records of `presentPeers`.
    let presentMembers: [Member]
    /// The gossip addresses of `presentPeers`.
    let presentAddresses: [SocketAddress]
    /// The last known addresses of dead peers.
    let deadAddresses: [SocketAddress]
    /// Peers by IP address. Includes dead peers, because one that was wrongly declared dead may still be the leader.
    let nodesByIP: [IPAddress: NodeID]

    /// Builds the view that `node` has of `members`.
    init(of node: NodeID, among members: [Member]) {
        let others = members.filter { $0.id != node }
        peerCount = others.count
        wifiPeers = Set(others.filter(\.info.isOnWiFi).map(\.id))
        candidates = others.filter { $0.state == .alive && $0.info.isServing && !$0.info.isDraining }
            .map { Peer($0) }
        presentMembers = others.filter(\.state.isPresent)
        presentPeers = presentMembers.map { Peer($0) }
        hasDeadPeers = others.contains { $0.state == .dead }
        presentAddresses = presentPeers.compactMap(\.address)
        nodesByIP = Dictionary(
            others.compactMap { member in member.address.map { ($0.ip, member.id) } },
            uniquingKeysWith: { first, _ in first })
        deadAddresses = others.filter { $0.state == .dead }.compactMap(\.address)
    }
}
