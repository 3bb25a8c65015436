internal import LinuxPlatform
internal import NodeCore
internal import Wire

/// A floating address that this node has, or has asked the kernel for.
struct HeldAddress: Sendable {
    let interface: UInt32
    /// Since when it is waited for; nil once it is there.
    var pendingSince: Instant?

    /// How long the kernel may take. The members believe that this node has the address, and somebody else could.
    static let claimTimeout = Duration.milliseconds(250)

    /// When it is given up; nil if it is there.
    var deadline: Instant? { pendingSince?.advanced(by: Self.claimTimeout) }
}

/// Floating addresses on interfaces. The kernel may take long over each change, so another thread asks it (`InterfaceManager`), and
/// what came of it is in the mailbox a moment later.
extension NodeLoop {
    func claim(_ address: FloatingAddress, at now: Instant) {
        let interface = targetInterface(of: address)
        // Its network has moved to another interface: it must not stay on the first one.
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

    /// The kernel has put an address where it was wanted. It may be wanted elsewhere by now, or not at all.
    func handleClaimConfirmed(_ binding: AddressBinding) {
        guard addresses.held[binding.ip]?.interface == binding.interface else { return }
        addresses.held[binding.ip]?.pendingSince = nil
        addresses.claimFailures[binding.ip] = nil
    }

    /// An address could not be put there, and others shall have it. The members have been told that this node leads: now they
    /// hear that it gives way.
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

    /// Lets others have the addresses that the kernel does not put there.
    func expirePendingClaims(at now: Instant) {
        guard let next = addresses.nextClaimTimeout, next <= now else { return }
        for (ip, held) in addresses.held {
            guard let deadline = held.deadline, deadline <= now else { continue }
            let problem = "the kernel takes too long to add \(ip) to interface \(held.interface)"
            handleClaimFailed(ip, on: held.interface, problem, isTimeout: true, at: now)
        }
        // The answer to this comes when all that waits is done: then this node runs for the addresses as before.
        refreshInterfaces()
    }

    func release(_ ip: IPAddress) {
        guard let held = addresses.held.removeValue(forKey: ip) else { return }
        interfaceManager.release(AddressBinding(ip: ip, interface: held.interface))
    }

    /// Tells the LAN where an address is. One that is on its way there is announced with that.
    func announce(_ address: FloatingAddress) {
        guard let interface = targetInterface(of: address), let held = addresses.held[address.ip],
            held.interface == interface.index,
            held.pendingSince == nil
        else { return }
        interfaceManager.announce(AddressBinding(ip: address.ip, interface: interface.index), on: interface)
    }

    /// Lets the node run again after a refusal.
    func retryFailedClaims(at now: Instant) {
        guard let next = addresses.nextClaimRetry, next <= now else { return }
        for (ip, failure) in addresses.claimFailures {
            if let due = failure.retryAt, due <= now { addresses.claimFailures[ip]?.retryAt = nil }
        }
        updateHealth(at: now)
    }
}
