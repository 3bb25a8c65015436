internal import LinuxPlatform
internal import Wire

/// The floating addresses on this node's interfaces, and those that should be there.
struct AddressesHere {
    /// Those that this node has, or has asked the kernel for.
    var held: [IPAddress: Holding] = [:]
    /// Those that other nodes answer for, and that are kept here for what is under way.
    var lingering: [IPAddress: Lingering] = [:]
    /// Those that the kernel refused.
    var refusals: [IPAddress: ClaimRefusal] = [:]
    /// Those whose interface has lost its network for a moment.
    var homeless = HomelessAddresses()
    /// Those that somebody has taken from their interfaces, until the interfaces are listed anew.
    var stripped: [Loss] = []

    /// When the kernel has taken too long over an address.
    var nextGivingUp: Instant? { held.values.compactMap(\.deadline).min() }
    /// When a refused claim may be tried again.
    var nextClaimAttempt: Instant? { refusals.values.compactMap(\.retryAt).min() }
    /// When an address that lingers is to be renewed, or let go.
    private var nextLingering: Instant? {
        lingering.values.map { min($0.deadline, $0.renewAt, $0.silentBy ?? $0.deadline) }.min()
    }

    /// When something is to be done about one of them.
    var nextDeadline: Instant? {
        var next = nextGivingUp
        func consider(_ deadline: Instant?) { if let deadline { next = min(next ?? deadline, deadline) } }
        consider(nextClaimAttempt)
        consider(nextLingering)
        consider(homeless.nextDeadline)
        return next
    }
}
