internal import LinuxPlatform
internal import NodeCore
internal import Settings
internal import Wire

/// A floating address that this node holds, or has asked the kernel to add.
struct HeldAddress: Sendable {
    let interface: UInt32
    /// When the kernel was asked to add the address; nil once it has confirmed.
    var pendingSince: Instant?
    /// When an announcement was last requested.
    var announcedAt = Instant.zero

    /// How long the kernel may take. Meanwhile the members believe that this node has the address, although another
    /// node could serve it.
    static let claimTimeout = Duration.milliseconds(250)

    /// When the pending claim times out; nil once it is confirmed.
    var deadline: Instant? { pendingSince?.advanced(by: Self.claimTimeout) }
}

/// The floating addresses that are, or should be, on this node's interfaces. The kernel may be slow, so
/// `InterfaceManager` makes the changes on another thread and posts the results to the mailbox.
final class LocalAddresses {
    private let driver: NodeDriver
    private let interfaceManager: InterfaceManager
    private let network: NetworkState
    private let mailbox: Mailbox
    /// The addresses that this node holds, or has asked the kernel to add.
    private(set) var held: [IPAddress: HeldAddress] = [:]
    /// The addresses that the kernel failed to add.
    private var claimFailures: [IPAddress: ClaimFailure] = [:]
    /// The addresses whose interface has temporarily lost its network.
    private var orphaned = OrphanedAddresses()
    /// The addresses that another program has removed, kept until the interfaces are listed again.
    private var externallyRemoved: [RemovedAddress] = []

    init(_ setup: NodeSetup, driver: NodeDriver, interfaceManager: InterfaceManager, network: NetworkState) {
        (self.driver, self.interfaceManager, self.network) = (driver, interfaceManager, network)
        mailbox = setup.mailbox
    }

    /// When the next pending claim times out.
    private var nextClaimTimeout: Instant? { held.values.compactMap(\.deadline).min() }
    /// When the next failed claim may be retried.
    private var nextClaimRetry: Instant? { claimFailures.values.compactMap(\.retryAt).min() }

    /// When the removed addresses are reported even if the interfaces haven't been listed yet.
    private var removalDeadline: Instant? { externallyRemoved.first?.removedAt.advanced(by: HeldAddress.claimTimeout) }

    /// The earliest deadline of any address.
    var nextDeadline: Instant? {
        var next = nextClaimTimeout
        func consider(_ deadline: Instant?) { if let deadline { next = min(next ?? deadline, deadline) } }
        consider(nextClaimRetry)
        consider(removalDeadline)
        consider(orphaned.nextDeadline)
        return next
    }

    /// Returns the interface whose network contains a floating address; nil if there is none.
    func baseInterface(of ip: IPAddress) -> Interface? {
        if let interface = network.selector.interface(for: ip, in: network.interfaces) { return interface }
        guard orphaned.isInGracePeriod(ip), let index = held[ip]?.interface else { return nil }
        return network.interfaces.first { $0.index == network.virtualMACs.baseIndex(of: index) && $0.isUp }
    }

    /// Returns the interface to add a floating address to: its base interface, or the virtual MAC interface on top of
    /// that.
    func targetInterface(of address: FloatingAddress) -> Interface? {
        baseInterface(of: address.ip).map { network.interface(of: address.ip, on: $0) }
    }

    /// Adds or renews an address. `willClaim` runs once its interface is known, before the kernel is asked.
    func claim(_ address: FloatingAddress, at now: Instant, willClaim: (AddressBinding) -> Void) {
        let interface = targetInterface(of: address)
        // An address that moves to another interface leaves the old one last, so that its connections continue.
        let previous = held[address.ip].flatMap { $0.interface == interface?.index ? nil : $0.interface }
        if previous != nil { held[address.ip] = nil }
        defer { if let previous { release(AddressBinding(ip: address.ip, interface: previous)) } }
        guard let interface else {
            return mailbox.post(
                .claimFailed(address.ip, on: nil, network.outsideNetworkMessage(address.ip)))
        }
        let binding = AddressBinding(ip: address.ip, interface: interface.index)
        willClaim(binding)
        let entry = held[address.ip] ?? HeldAddress(interface: interface.index, pendingSince: now)
        held[address.ip] = entry
        interfaceManager.claim(binding, announcingOn: entry.pendingSince == nil ? nil : interface, at: now)
    }

    /// Handles the confirmation that an address was added. Ignored if the address has since been moved or released.
    func handleClaimConfirmed(_ binding: AddressBinding) {
        guard held[binding.ip]?.interface == binding.interface else { return }
        held[binding.ip]?.pendingSince = nil
        claimFailures[binding.ip] = nil
    }

    /// Handles a failure to add an address. The members were told that this node leads, so it now steps down for
    /// another: if this returns true, the caller must update its health.
    func handleClaimFailed(
        _ ip: IPAddress, on interface: UInt32?, _ problem: String, isTimeout: Bool = false, at now: Instant
    ) -> Bool {
        guard held[ip]?.interface == interface else { return false }
        release(ip)
        claimFailures[ip] = ClaimFailure(
            problem, isTimeout: isTimeout, on: baseInterface(of: ip)?.index, after: claimFailures[ip], at: now
        )
        return true
    }

    /// Gives up the addresses that the kernel hasn't added in time, so that other nodes can take them. Calls
    /// `onFailure` for each.
    func expirePendingClaims(at now: Instant, onFailure: () -> Void) {
        guard let next = nextClaimTimeout, next <= now else { return }
        for (ip, entry) in held {
            guard let deadline = entry.deadline, deadline <= now else { continue }
            let problem = "the kernel takes too long to add \(ip) to interface \(entry.interface)"
            if handleClaimFailed(ip, on: entry.interface, problem, isTimeout: true, at: now) { onFailure() }
        }
        // The listing arrives once all pending changes are done; the node then stands for election again.
        network.refresh()
    }

    func release(_ ip: IPAddress) {
        guard let entry = held.removeValue(forKey: ip) else { return }
        release(AddressBinding(ip: ip, interface: entry.interface))
    }

    /// Removes an address that is no longer tracked from its interface.
    func release(_ binding: AddressBinding) {
        interfaceManager.release(binding)
        // Virtual interfaces aren't listed. The next listing removes this one if it is no longer needed.
        if !network.interfaces.contains(where: { $0.index == binding.interface }) { network.refresh() }
    }

    /// Stops tracking an address but leaves it on its interface, for a handover.
    func detach(_ ip: IPAddress) { held[ip] = nil }

    /// Announces an address to the LAN. A pending address is skipped, because its claim announces it.
    func announce(_ address: FloatingAddress) {
        guard let interface = targetInterface(of: address), let entry = held[address.ip],
            entry.interface == interface.index,
            entry.pendingSince == nil
        else { return }
        held[address.ip]?.announcedAt = MonotonicClock.now()
        interfaceManager.announce(AddressBinding(ip: address.ip, interface: interface.index), on: interface)
    }

    /// Ends the backoff of the failed claims that are due. Returns whether there were any.
    func retryFailedClaims(at now: Instant) -> Bool {
        guard let next = nextClaimRetry, next <= now else { return false }
        for (ip, failure) in claimFailures {
            if let due = failure.retryAt, due <= now { claimFailures[ip]?.retryAt = nil }
        }
        return true
    }

    /// Forgets the claims that timed out, once the kernel responds again.
    func forgetTimedOutClaims() { claimFailures = claimFailures.filter { !$0.value.isTimeout } }

    /// Returns why the last claim of an address failed, until its backoff is over.
    func claimProblem(of ip: IPAddress) -> String? {
        claimFailures[ip].flatMap { $0.retryAt == nil ? nil : $0.message }
    }

    /// Forgets the failures of addresses that are gone or have moved to another interface, where a claim may succeed.
    func pruneClaimFailures() {
        claimFailures = claimFailures.filter {
            driver.isFloating($0.key) && baseInterface(of: $0.key)?.index == $0.value.interface
        }
    }

    /// Starts a grace period for each held address whose subnet has disappeared, and ends it if the subnet is back.
    func updateOrphanedAddresses(at now: Instant) {
        for ip in driver.floatingAddresses.map(\.ip) {
            let hasNetwork = held[ip] == nil || network.selector.interface(for: ip, in: network.interfaces) != nil
            orphaned.update(ip, hasNetwork: hasNetwork, at: now)
        }
    }

    /// Gives up the addresses whose network hasn't returned within the grace period. Returns whether there were any.
    func expireOrphanedAddresses(at now: Instant) -> Bool { orphaned.expire(at: now) }

    /// Records the held addresses that another program has removed.
    func recordRemovals(_ changes: [NetworkChange], at now: Instant) {
        for case .addressRemoved(let ip, let index, let port) in changes where held[ip]?.interface == index {
            // Skip addresses whose claim is still pending, and those that have been added again since.
            guard held[ip]?.pendingSince == nil, !changes.leavesAssigned(ip, on: index) else { continue }
            // Look up the process name now, because a short-lived program is about to exit.
            externallyRemoved.append(
                RemovedAddress(
                    binding: AddressBinding(ip: ip, interface: index), removedBy: NetlinkSender.describe(portID: port),
                    removedAt: now))
        }
    }

    /// Reports the removed addresses if the listing that they wait for is overdue. Otherwise a node whose network thread
    /// is blocked would stay the leader without its address.
    func reportOverdueRemovals(at now: Instant) {
        if let removalDeadline, removalDeadline <= now { reportRemovedAddresses(at: now) }
    }

    /// Tells the node which of its addresses another program has removed, so that it restores them.
    func reportRemovedAddresses(at now: Instant) {
        defer { externallyRemoved = [] }
        for removed in externallyRemoved
        where held[removed.binding.ip]?.interface == removed.binding.interface {
            held[removed.binding.ip]?.pendingSince = now
            driver.perform(driver.node.addressRemoved(removed.binding.ip, by: removed.removedBy, at: now))
        }
    }
}

/// A floating address that another program has removed from its interface.
private struct RemovedAddress: Sendable {
    let binding: AddressBinding
    /// The name of that program, if known.
    let removedBy: String?
    let removedAt: Instant
}

extension [NetworkChange] {
    /// Whether the last change to the address added it to the interface.
    fileprivate func leavesAssigned(_ ip: IPAddress, on index: UInt32) -> Bool {
        for change in reversed() {
            switch change {
            case .addressAdded(let address, index) where address.ip == ip: return true
            case .addressRemoved(ip, index, _): return false
            default: continue
            }
        }
        return false
    }
}
