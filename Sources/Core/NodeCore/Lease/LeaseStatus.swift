public import DHCP
internal import VRRP
public import Wire

/// The status of the cluster's DHCP lease, as seen from one node.
public struct LeaseStatus: Sendable {
    /// The stage of obtaining a lease.
    public enum Phase: Hashable, Sendable {
        /// The cluster has an address.
        case leased(DHCPLease)
        /// A node is requesting an address. Carries its count of unanswered requests, and why the last offer was
        /// unusable.
        case searching(NodeID, unanswered: Int, offerProblem: DHCPLease.OfferError?)
        /// No node is searching yet. Carries the reason if this node cannot search.
        case waiting(String?)
    }

    /// The current stage.
    public let phase: Phase
    /// The cluster's DHCP client identity.
    public let identity: LANIdentity
    /// The cluster's previous address, if it has none now.
    public let previousAddress: IPAddress?
    /// Whether this node runs the DHCP client.
    public let runsClient: Bool
}

extension Node {
    /// The leased address, until the lease ends or is replaced.
    public var leasedAddress: IPAddress? { leaseManager?.address?.ip }

    /// The replicated lease record; nil if the cluster does not use DHCP.
    public var leaseRecord: LeaseRecord? { leaseManager?.record }

    /// The live lease, unless it doesn't fit this node's link and no peer holds its address, as behind a new router.
    var usableLease: DHCPLease? {
        guard let lease = leaseManager?.record.liveLease else { return nil }
        guard leaseManager?.link?.fits(lease) == false else { return lease }
        return routers.contains { $0.vrrp.state != .active && $0.isHeld(.v4(lease.address)) } ? lease : nil
    }

    /// The lease status; nil if the cluster does not use DHCP.
    var leaseStatus: LeaseStatus? {
        guard let leaseManager else { return nil }
        let phase: LeaseStatus.Phase
        if let lease = usableLease {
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
            previousAddress: usableLease == nil ? leaseManager.record.lease.map { .v4($0.address) } : nil,
            runsClient: leaseManager.client != nil)
    }
}
