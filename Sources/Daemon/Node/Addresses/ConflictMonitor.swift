internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Settings
internal import Wire

/// Runs address conflict detection, and tells the node which hosts use a floating address.
final class ConflictMonitor {
    private let driver: NodeDriver
    private let network: NetworkState
    private let addresses: LocalAddresses
    private let virtualMACs: VirtualMACMonitor
    private let logger: Logger
    private let announcer: AddressAnnouncer?
    /// Nil if packet sockets aren't permitted; address conflicts then go undetected.
    private var probe: ConflictProbe?

    init(
        _ setup: NodeSetup, driver: NodeDriver, interfaceManager: InterfaceManager, network: NetworkState,
        addresses: LocalAddresses, virtualMACs: VirtualMACMonitor, announcer: AddressAnnouncer?, probe: ConflictProbe?
    ) {
        (self.driver, self.network) = (driver, network)
        (self.addresses, self.announcer, self.probe) = (addresses, announcer, probe)
        (self.virtualMACs, logger) = (virtualMACs, setup.logger)
        self.probe?.runBlocking = { interfaceManager.run($0) }
    }

    var nextDeadline: Instant? { probe?.nextDeadline }

    /// Whether the initial probing of this address is still undecided.
    func isProbing(for ip: IPAddress) -> Bool { probe?.isProbing(for: ip) == true }

    /// Derives the probes' nonces from the node's current keys.
    func updateNonces() { probe?.updateNonces(driver.node.keyRing) }

    /// Makes the next `startProbes` probe every address again.
    func reset() { probe?.reset() }

    /// Starts conflict probes for the floating addresses on links where they haven't been probed yet.
    func startProbes(at now: Instant) {
        guard announcer != nil else { return }
        do {
            try probe?.monitor(driver.floatingAddresses.map(\.ip))
        } catch {
            logger.warning("can't tell whether another device uses a floating address: \(error)")
        }
        for address in driver.floatingAddresses {
            probe?.probeIfNeeded(for: address.ip, on: addresses.baseInterface(of: address.ip), at: now)
        }
    }

    /// Reads other hosts' address claims, and passes those for addresses held here to the node.
    func receiveClaims(at now: Instant) {
        probe?.receive()
        for claim in probe?.takeClaims() ?? [] {
            virtualMACs.receive(claim, at: now)
            guard let held = addresses.held[claim.address],
                network.virtualMACs.baseIndex(of: held.interface) == claim.interface
            else { continue }
            // The lease's MAC address may be a node with another key, or the echo of an own announcement.
            if claim.owner == network.wantedMACs[claim.address], now < held.announcedAt.advanced(by: .milliseconds(50))
            {
                continue
            }
            // Ignore this machine's own interfaces (RFC 5227 §2.4), and the MAC address that all holders of a virtual
            // router share (RFC 9568 §7.3).
            let isShared = claim.owner.isVirtualRouter && usesVirtualMACs
            guard !network.interfaces.contains(where: { $0.mac == claim.owner }), !isShared else { continue }
            driver.perform(driver.node.addressClaimed(claim.address, by: "\(claim.owner)", at: now))
        }
    }

    /// Whether other holders of an address may reply with its virtual router's MAC address.
    private var usesVirtualMACs: Bool {
        driver.configuration.floating.usesVirtualMAC || driver.configuration.floating.mode == .standard
    }

    /// Sends the conflict probes that are due, and tells the node who replied when a round ends.
    /// - Returns: Whether a round has ended, which may change the node's health.
    func advance(at now: Instant) -> Bool {
        probe?.keepProbing(driver.withNode { $0.conflictedAddresses }, at: now, baseInterface: addresses.baseInterface)
        guard let announcer, let due = probe?.nextDeadline, due <= now else { return false }
        let heldByMembers = driver.node.snapshot.floatingAddresses.filter(\.isHeld).map(\.address.ip)
        let finishedRound = probe?.advance(at: now, announcer: announcer) { heldByMembers.contains($0) }
        guard let replies = finishedRound else { return false }
        for reply in replies {
            driver.perform(driver.node.addressProbeAnswered(reply.address, by: "\(reply.owner)", at: now))
        }
        probe?.keepProbing(driver.node.conflictedAddresses, at: now, baseInterface: addresses.baseInterface)
        return true
    }
}
