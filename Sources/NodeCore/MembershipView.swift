internal import Membership
internal import Wire

/// What the election and the lights have to know of the other members. Made anew when a member has changed, for they
/// ask at every event, fifty advertisements a second among them.
struct MembershipView: Sendable {
    /// Another member.
    struct Peer: Hashable, Sendable {
        let node: NodeID
        let address: SocketAddress?
        /// Its VRRP priority.
        let priority: UInt8

        init(_ member: Member) {
            (node, address, priority) = (member.id, member.address, member.info.priority)
        }
    }

    /// The members that are alive, serve, and are not drained, sorted by node ID.
    let candidates: [Peer]
    /// The members that are alive or suspect, sorted by node ID.
    let presentPeers: [Peer]
    /// Whether another member is alive, or at least suspect.
    let hasPresentPeers: Bool
    /// How many others there are, the dead included.
    let peerCount: Int
    /// Whether another member died.
    let hasDeadPeers: Bool
    /// They, as membership knows them.
    let presentMembers: [Member]
    /// Where the members are that are alive or suspect.
    let presentAddresses: [SocketAddress]
    /// Where the dead were.
    let deadAddresses: [SocketAddress]
    /// Who is at an address, the dead included: one may have been called dead too early, and still lead.
    let nodesByIP: [IPAddress: NodeID]

    /// What follows from these members for `node`.
    init(of node: NodeID, among members: [Member]) {
        let others = members.filter { $0.id != node }
        peerCount = others.count
        candidates = others.filter { $0.state == .alive && $0.info.isServing && !$0.info.isDraining }
            .map { Peer($0) }
        presentMembers = others.filter(\.state.isPresent)
        presentPeers = presentMembers.map { Peer($0) }
        hasPresentPeers = others.contains { $0.state.isPresent }
        hasDeadPeers = others.contains { $0.state == .dead }
        presentAddresses = presentPeers.compactMap(\.address)
        nodesByIP = Dictionary(
            others.compactMap { member in member.address.map { ($0.ip, member.id) } },
            uniquingKeysWith: { first, _ in first })
        deadAddresses = others.filter { $0.state == .dead }.compactMap(\.address)
    }
}
