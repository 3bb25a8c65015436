internal import LinuxPlatform
internal import Wire

/// The state of the floating addresses that are, or should be, on this node's interfaces.
struct LocalAddressState {
    /// The addresses that this node holds, or has asked the kernel to add.
    var held: [IPAddress: HeldAddress] = [:]
    /// The addresses that have moved to another node but stay here until their open connections finish.
    var lingering: [IPAddress: LingeringAddress] = [:]
    /// The addresses that the kernel failed to add.
    var claimFailures: [IPAddress: ClaimFailure] = [:]
    /// The addresses whose interface has temporarily lost its network.
    var orphaned = OrphanedAddresses()
    /// The addresses that another program has removed, kept until the interfaces are listed again.
    var externallyRemoved: [RemovedAddress] = []

    /// When the next pending claim times out.
    var nextClaimTimeout: Instant? { held.values.compactMap(\.deadline).min() }
    /// When the next failed claim may be retried.
    var nextClaimRetry: Instant? { claimFailures.values.compactMap(\.retryAt).min() }
    /// When the next lingering address must be renewed or released.
    private var nextLingeringDeadline: Instant? {
        lingering.values.map { min($0.deadline, $0.renewAt, $0.suppressionDeadline ?? $0.deadline) }.min()
    }

    /// The earliest deadline of any address.
    var nextDeadline: Instant? {
        var next = nextClaimTimeout
        func consider(_ deadline: Instant?) { if let deadline { next = min(next ?? deadline, deadline) } }
        consider(nextClaimRetry)
        consider(nextLingeringDeadline)
        consider(orphaned.nextDeadline)
        return next
    }
}
