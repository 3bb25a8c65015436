internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Settings
internal import Wire

extension NodeLoop {
    /// Starts conflict probes for the floating addresses on links where they haven't been probed yet.
    func startConflictProbes(at now: Instant) {
        guard announcer != nil else { return }
        do {
            try conflictProbe?.monitor(driver.floating.map(\.ip))
        } catch {
            logger.warning("can't tell whether another device uses a floating address: \(error)")
        }
        for address in driver.floating {
            conflictProbe?.probeIfNeeded(for: address.ip, on: addresses.baseInterface(of: address.ip), at: now)
        }
    }

    /// Reads other hosts' address claims, and passes those for addresses held here to the node.
    func receiveAddressClaims(at now: Instant) {
        conflictProbe?.receive()
        for claim in conflictProbe?.takeClaims() ?? [] where addresses.held[claim.address]?.interface == claim.interface
        {
            // Ignore this machine's own interfaces (RFC 5227 §2.4), and the MAC address that all holders of a virtual
            // router share (RFC 9568 §7.3).
            let isShared = claim.owner.isVirtualRouter && usesVirtualMACs
            guard !network.interfaces.contains(where: { $0.mac == claim.owner }), !isShared else { continue }
            driver.perform(driver.node.addressClaimed(claim.address, by: "\(claim.owner)", at: now))
        }
    }

    /// Whether other holders of an address may reply with its virtual router's MAC address.
    private var usesVirtualMACs: Bool {
        network.virtualMACs != nil || setup.configuration.floating.mode == .standard
    }

    /// Sends the conflict probes that are due, and tells the node who replied when a round ends.
    func advanceConflictProbes(at now: Instant) {
        conflictProbe?.watch(
            over: driver.withNode { $0.conflictedAddresses }, at: now, baseInterface: addresses.baseInterface)
        guard let announcer, let due = conflictProbe?.nextDeadline, due <= now else { return }
        let heldByMembers = driver.node.snapshot.floatingAddresses.filter(\.isHeld).map(\.address.ip)
        let ended = conflictProbe?.advance(at: now, announcer: announcer) { heldByMembers.contains($0) }
        guard let answers = ended else { return }
        for answer in answers {
            driver.perform(driver.node.addressProbeAnswered(answer.address, by: "\(answer.owner)", at: now))
        }
        conflictProbe?.watch(over: driver.node.conflictedAddresses, at: now, baseInterface: addresses.baseInterface)
        updateHealth(at: now)
    }
}
