internal import DHCP
internal import LinuxPlatform
internal import NodeCore
internal import Settings
internal import Wire

/// Chooses the floating addresses' virtual MAC addresses, and falls back to the node's own where one doesn't work: if
/// another host uses it too, or if the link filters it.
final class VirtualMACMonitor {
    /// Another host's use of a virtual router's MAC address.
    private struct Collision {
        /// The lowest address seen with it.
        let other: IPAddress
        let since: Instant
        let lastSeenAt: Instant

        /// Whether it has outlasted a change of the settings, during which members disagree on their addresses.
        var isConfirmed: Bool { since.advanced(by: Node.settlingPeriod) < lastSeenAt }
        /// Five announcement intervals after the last packet.
        var expiresAt: Instant { lastSeenAt.advanced(by: .seconds(10)) }
    }

    private let driver: NodeDriver
    private let network: NetworkState
    private let addresses: LocalAddresses
    private let announcer: AddressAnnouncer?
    private let daemonState: DaemonState
    private var collisions: [MACAddress: Collision] = [:]
    /// The remaining announcements of newly claimed addresses. A hung predecessor answers ARP until its address
    /// expires, and each reply moves the MAC address back to its switch port.
    private var bursts: [IPAddress: Int] = [:]
    /// The router's replies to probes from the node's own MAC address; nil once it has replied to the lease's.
    private var controlReplies: Int?
    /// When `advance` is to be called.
    private(set) var nextDeadline: Instant?

    private static let burstInterval = Duration.milliseconds(50)
    private static let burstLength = 30
    private static let maxControlReplies = 10

    init(
        _ setup: NodeSetup, driver: NodeDriver, network: NetworkState, addresses: LocalAddresses,
        announcer: AddressAnnouncer?
    ) {
        (self.driver, self.network, self.addresses) = (driver, network, addresses)
        (self.announcer, daemonState) = (announcer, setup.daemonState)
    }

    /// Whether the link drops the frames of the lease's MAC address. The holder keeps testing it.
    private var isFiltered: Bool { (controlReplies ?? 0) >= Self.maxControlReplies }
    private var router: UInt32? { driver.node.leaseRecord?.lease.map { $0.router ?? $0.server } }

    private func configuredMAC(of address: FloatingAddress) -> MACAddress? {
        let floating = driver.configuration.floating
        if floating.mode == .sealed, address.ip == driver.node.leasedAddress, let record = driver.node.leaseRecord,
            floating.leaseMAC == .always || (floating.leaseMAC == .auto && record.prefersLeaseMAC)
        {
            return MACAddress(bytes: record.identity.hardwareAddress)
        }
        return floating.usesVirtualMAC ? .virtualRouter(address.virtualRouterID, isIPv4: address.ip.isIPv4) : nil
    }

    /// Requests the interfaces for the current settings and lease, and publishes the problems.
    func update() {
        var wanted: [IPAddress: MACAddress] = [:]
        var conflicts: [String: String] = [:]
        var filtered: IPAddress?
        var leaseProblem = network.virtualMACs.leaseProblem
        for address in driver.floatingAddresses {
            guard let mac = configuredMAC(of: address) else { continue }
            if let collision = collisions[mac], collision.isConfirmed {
                // Only one side yields. Otherwise both would find the MAC address free again.
                let yields = collision.other.bytes.lexicographicallyPrecedes(address.ip.bytes)
                conflicts["\(address.ip)"] =
                    "The device at \(collision.other) also uses \(mac), the MAC address of \(address.ip). "
                    + (yields
                        ? "The leader answers with its own MAC address for now. "
                        : "An up-to-date cluster gives way by itself. With any other device, visitors may get nothing. ")
                    + "Give this cluster another number, from 1 to 255: `sudo bramble config set floating.router_id NUMBER`."
                if yields { continue }
            } else if isFiltered, !mac.isVirtualRouter {
                leaseProblem =
                    "a switch or a virtual machine's host drops the packets of \(mac). Allow that address there"
                filtered = address.ip
            }
            wanted[address.ip] = mac
        }
        network.wantedMACs = wanted
        network.filteredAddress = filtered
        let warning = leaseProblem.map {
            "as leader, this node answers with its own MAC address instead of the cluster's. That works with most "
                + "routers, and [floating] lease_mac = \"never\" ends this note. The reason: \($0)"
        }
        daemonState.update { ($0.macConflicts, $0.leaseMACWarnings) = (conflicts, warning.map { [$0] } ?? []) }
    }

    /// Starts the announcements and the filter test, if the address was added to a virtual interface.
    func handleClaimConfirmed(_ binding: AddressBinding, at now: Instant) {
        guard network.virtualMACs.baseIndex(of: binding.interface) != binding.interface else { return }
        bursts[binding.ip] = Self.burstLength
        if network.wantedMACs[binding.ip]?.isVirtualRouter == false { controlReplies = 0 }
        nextDeadline = now.advanced(by: Self.burstInterval)
    }

    /// Evaluates an ARP or NDP packet of another host.
    func receive(_ claim: ConflictProbe.Claim, at now: Instant) {
        if let count = controlReplies, claim.isProbeReply, claim.address == router.map(IPAddress.v4) {
            controlReplies = network.virtualMACs.baseIndex(of: claim.interface) == claim.interface ? count + 1 : nil
        }
        // In standard mode, routers with one VRID elect one holder, and `AddressProblem` reports the rival.
        guard claim.owner.isVirtualRouter, driver.configuration.floating.mode == .sealed,
            !driver.isFloating(claim.address),
            let own = driver.floatingAddresses.first(where: { configuredMAC(of: $0) == claim.owner }),
            own.ip.isIPv4 == claim.address.isIPv4, addresses.baseInterface(of: own.ip)?.index == claim.interface
        else { return }
        let known = collisions[claim.owner]
        guard known?.other.bytes.lexicographicallyPrecedes(claim.address.bytes) != true else { return }
        collisions[claim.owner] = Collision(other: claim.address, since: known?.since ?? now, lastSeenAt: now)
        nextDeadline = nextDeadline ?? now
    }

    /// Sends the announcements and probes that are due, and expires the findings.
    func advance(at now: Instant) {
        guard let due = nextDeadline, due <= now else { return }
        bursts = bursts.filter { $0.value > 0 && addresses.held[$0.key] != nil }.mapValues { $0 - 1 }
        for address in driver.floatingAddresses where bursts[address.ip] != nil { addresses.announce(address) }
        if controlReplies != nil, let router, let ip = driver.node.leasedAddress, addresses.held[ip] != nil,
            let base = addresses.baseInterface(of: ip), let virtual = network.virtualMACs.interface(of: ip, on: base)
        {
            for link in [virtual, base] { _ = announcer?.probe(router, on: link) }
        } else {
            controlReplies = nil
        }
        // Other VRRP implementations send ARP too rarely to confirm a collision.
        for address in driver.floatingAddresses where bursts.isEmpty {
            guard let mac = configuredMAC(of: address), case .v4(let other) = collisions[mac]?.other,
                let base = addresses.baseInterface(of: address.ip)
            else { continue }
            _ = announcer?.probe(other, on: base)
        }
        collisions = collisions.filter { now < $0.value.expiresAt }
        update()
        let isIdle = bursts.isEmpty && collisions.isEmpty && controlReplies == nil
        nextDeadline = isIdle ? nil : now.advanced(by: bursts.isEmpty ? .seconds(1) : Self.burstInterval)
    }
}
