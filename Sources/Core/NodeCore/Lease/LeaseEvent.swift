public import DHCP
public import Wire

/// A log event about the cluster's DHCP lease.
public enum LeaseEvent: Equatable, Sendable {
    /// A server leased an address to the cluster, at the request of this node or another.
    case obtained(DHCPLease)
    /// The cluster lost its address.
    case lost(IPAddress, reason: String)
    /// No server has responded to this node's requests yet.
    case unanswered
    /// A server made an offer that cannot be used.
    case unusable(DHCPLease.OfferError)
    /// The server rejected the request for the cluster's previous address. `message` is its explanation, or empty.
    case rejected(IPAddress, message: String)

    /// The log level.
    public var level: Event.Level {
        switch self {
        case .obtained, .rejected: .notice
        case .lost, .unanswered, .unusable: .warning
        }
    }

    /// The log message.
    public var text: String {
        switch self {
        case .obtained(let lease):
            let time = lease.isInfinite ? "with no time limit" : "for \(lease.duration.components.seconds) s"
            return "the DHCP server \(IPAddress.v4(lease.server)) gave the cluster the address "
                + "\(IPAddress.v4(lease.address)) \(time)"
        case .lost(let address, let reason):
            return "the cluster no longer has the address \(address): \(reason). Asking for an address again"
        case .unanswered:
            return "no DHCP server answers, so the cluster has no address from one yet. \(LeaseAdvice.stillServing) "
                + "This node keeps asking. \(LeaseAdvice.checkServer), \(LeaseAdvice.useStaticAddress)"
        case .rejected(let address, let message):
            return "the DHCP server no longer gives the cluster its old address \(address)"
                + "\(message.isEmpty ? "" : " (\(message))"). Asking for another one"
        case .unusable(let offerProblem):
            return
                "\(offerProblem). \(LeaseAdvice.stillServing) Fix the server's settings, \(LeaseAdvice.useStaticAddress)"
        }
    }
}

/// Text fragments for messages about a missing DHCP address.
public enum LeaseAdvice {
    /// What still works.
    public static let stillServing = "Each node still serves the site at its own address."
    /// What to check.
    public static let checkServer = "Check that your network's DHCP server is on (usually the router)"
    /// The alternative to DHCP, as the end of a sentence.
    public static let useStaticAddress =
        "or set a free address of your network with `bramble config set floating.addresses ADDRESS`."
}
