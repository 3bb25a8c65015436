internal import LinuxPlatform
internal import NodeCore
internal import Wire

/// A floating address that this node holds, or has asked the kernel to add.
struct HeldAddress: Sendable {
    let interface: UInt32
    /// When the kernel was asked to add the address; nil once it has confirmed.
    var pendingSince: Instant?

    /// How long the kernel may take. Meanwhile the members believe that this node has the address, although another
    /// node could serve it.
    static let claimTimeout = Duration.milliseconds(250)

    /// When the pending claim times out; nil once it is confirmed.
    var deadline: Instant? { pendingSince?.advanced(by: Self.claimTimeout) }
}

/// Adding and removing floating addresses. The kernel may be slow, so `InterfaceManager` makes the changes on another
/// thread and posts the results to the mailbox.
extension NodeLoop {
    func claim(_ address: FloatingAddress, at now: Instant) {
        let interface = targetInterface(of: address)
        // The address's network has moved to another interface, so remove it from the old one.
        if let before = addresses.held[address.ip], before.interface != interface?.index { release(address.ip) }
        guard let interface else {
            return setup.mailbox.post(
                .claimFailed(address.ip, on: nil, Self.outsideNetworkMessage(address.ip, interfaces)))
        }
        let binding = AddressBinding(ip: address.ip, interface: interface.index)
        reclaimLingering(binding)
        let held = addresses.held[address.ip] ?? HeldAddress(interface: interface.index, pendingSince: now)
        addresses.held[address.ip] = held
        interfaceManager.claim(binding, announcingOn: held.pendingSince == nil ? nil : interface, at: now)
    }

    /// Handles the confirmation that an address was added. Ignored if the address has since been moved or released.
    func handleClaimConfirmed(_ binding: AddressBinding) {
        guard addresses.held[binding.ip]?.interface == binding.interface else { return }
        addresses.held[binding.ip]?.pendingSince = nil
        addresses.claimFailures[binding.ip] = nil
    }

    /// Handles a failure to add an address. The members were told that this node leads, so it now steps down for
    /// another.
    func handleClaimFailed(
        _ ip: IPAddress, on interface: UInt32?, _ problem: String, isTimeout: Bool = false, at now: Instant
    ) {
        guard addresses.held[ip]?.interface == interface else { return }
        release(ip)
        addresses.claimFailures[ip] = ClaimFailure(
            problem, isTimeout: isTimeout, on: baseInterface(of: ip)?.index, after: addresses.claimFailures[ip], at: now
        )
        updateHealth(at: now)
    }

    /// Gives up the addresses that the kernel hasn't added in time, so that other nodes can take them.
    func expirePendingClaims(at now: Instant) {
        guard let next = addresses.nextClaimTimeout, next <= now else { return }
        for (ip, held) in addresses.held {
            guard let deadline = held.deadline, deadline <= now else { continue }
            let problem = "the kernel takes too long to add \(ip) to interface \(held.interface)"
            handleClaimFailed(ip, on: held.interface, problem, isTimeout: true, at: now)
        }
        // The listing arrives once all pending changes are done; the node then stands for election again.
        refreshInterfaces()
    }

    func release(_ ip: IPAddress) {
        guard let held = addresses.held.removeValue(forKey: ip) else { return }
        interfaceManager.release(AddressBinding(ip: ip, interface: held.interface))
    }

    /// Announces an address to the LAN. A pending address is skipped, because its claim announces it.
    func announce(_ address: FloatingAddress) {
        guard let interface = targetInterface(of: address), let held = addresses.held[address.ip],
            held.interface == interface.index,
            held.pendingSince == nil
        else { return }
        interfaceManager.announce(AddressBinding(ip: address.ip, interface: interface.index), on: interface)
    }

    /// Lets the node stand for election again once the backoff of a failed claim is over.
    func retryFailedClaims(at now: Instant) {
        guard let next = addresses.nextClaimRetry, next <= now else { return }
        for (ip, failure) in addresses.claimFailures {
            if let due = failure.retryAt, due <= now { addresses.claimFailures[ip]?.retryAt = nil }
        }
        updateHealth(at: now)
    }
}
