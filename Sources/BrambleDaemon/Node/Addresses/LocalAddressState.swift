internal import LinuxPlatform
internal import Wire

/// The floating addresses on this node's interfaces, and those that should be there.
struct LocalAddressState {
    /// Those that this node has, or has asked the kernel for.
    var held: [IPAddress: HeldAddress] = [:]
    /// Those that other nodes answer for, and that are kept here for what is under way.
    var lingering: [IPAddress: LingeringAddress] = [:]
    /// Those that the kernel refused.
    var claimFailures: [IPAddress: ClaimFailure] = [:]
    /// Those whose interface has lost its network for a moment.
    var orphaned = OrphanedAddresses()
    /// Those that somebody has taken from their interfaces, until the interfaces are listed anew.
    var externallyRemoved: [RemovedAddress] = []

    /// When the kernel has taken too long over an address.
    var nextClaimTimeout: Instant? { held.values.compactMap(\.deadline).min() }
    /// When a refused claim may be tried again.
    var nextClaimRetry: Instant? { claimFailures.values.compactMap(\.retryAt).min() }
    /// When an address that lingers is to be renewed, or let go.
    private var nextLingeringDeadline: Instant? {
        lingering.values.map { min($0.deadline, $0.renewAt, $0.suppressionDeadline ?? $0.deadline) }.min()
    }

    /// When something is to be done about one of them.
    var nextDeadline: Instant? {
        var next = nextClaimTimeout
        func consider(_ deadline: Instant?) { if let deadline { next = min(next ?? deadline, deadline) } }
        consider(nextClaimRetry)
        consider(nextLingeringDeadline)
        consider(orphaned.nextDeadline)
        return next
    }
}
