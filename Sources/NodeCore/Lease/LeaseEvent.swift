public import DHCP
public import Wire

/// Something about the cluster's lease that people are told.
public enum LeaseEvent: Equatable, Sendable {
    /// A server gave the cluster an address, which this node or another one asked for.
    case obtained(DHCPLease)
    /// The address is the cluster's no more.
    case lost(IPAddress, reason: String)
    /// This node asks for an address, and nobody has answered yet.
    case unanswered
    /// An offer came that cannot be taken.
    case unusable(DHCPLease.OfferError)
    /// The server does not give the cluster the address that it had before, in these words if it gave any.
    case rejected(IPAddress, message: String)

    /// How loud it is.
    public var level: Event.Level {
        switch self {
        case .obtained, .rejected: .notice
        case .lost, .unanswered, .unusable: .warning
        }
    }

    /// The line that a person reads.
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

/// What is said wherever there is no address: what is unaffected, and what to do.
public enum LeaseAdvice {
    /// What is unaffected.
    public static let stillServing = "Each node still serves the site at its own address."
    /// What to look at.
    public static let checkServer = "Check that your network's DHCP server is on (usually the router)"
    /// What to do instead, the end of a sentence.
    public static let useStaticAddress = "or set a free address of your network in [floating] addresses, on every node."
}
