public import DHCP
public import Wire

/// How it stands with the address that the cluster asks a DHCP server for, as seen from one node.
public struct LeaseStatus: Sendable {
    /// What is going on.
    public enum Phase: Hashable, Sendable {
        /// The cluster has an address.
        case leased(DHCPLease)
        /// A node asks for one: so many of its questions were not answered, and this was wrong with the last offer.
        case searching(NodeID, unanswered: Int, offerProblem: DHCPLease.OfferError?)
        /// Nobody asks yet; or this node, which would, cannot, and why.
        case waiting(String?)
    }

    /// What is going on.
    public let phase: Phase
    /// Who the cluster is to the server.
    public let identity: LANIdentity
    /// The address that the cluster had last, if it has none now.
    public let previousAddress: IPAddress?
    /// Whether this node speaks with the server.
    public let runsClient: Bool
}

extension Node {
    /// How it stands with the leased address; nil if addresses are configured.
    var leaseStatus: LeaseStatus? {
        guard let leaseManager else { return nil }
        let phase: LeaseStatus.Phase
        if let lease = leaseManager.record.liveLease {
            phase = .leased(lease)
        } else if let search = leaseManager.search {
            phase = .searching(session.node, unanswered: Int(search.unanswered), offerProblem: search.offerProblem)
        } else if let peerSearch = leaseManager.peerSearch {
            phase = .searching(
                peerSearch.node, unanswered: Int(peerSearch.search.unanswered),
                offerProblem: peerSearch.search.offerProblem)
        } else {
            phase = .waiting(leaseManager.link == nil ? leaseManager.linkProblem : nil)
        }
        return LeaseStatus(
            phase: phase, identity: leaseManager.record.identity,
            previousAddress: leaseManager.record.liveLease == nil
                ? leaseManager.record.lease.map { .v4($0.address) } : nil,
            runsClient: leaseManager.client != nil)
    }
}
