internal import DHCP
internal import LinuxPlatform
internal import Logging
internal import Membership
internal import NodeCore
internal import Settings
internal import Wire

extension NodeLoop {
    var interfaces: [Interface] { interfaceCache.interfaces }

    /// Requests a new listing of the interfaces. The kernel may be slow, so the result arrives through the mailbox.
    func refreshInterfaces() {
        interfaceCache.retryAt = nil
        interfaceManager.refresh(for: driver.floating)
    }

    /// Handles the result of listing the interfaces.
    func handleInterfaceListing(_ result: Result<InterfaceSnapshot, SystemError>, at now: Instant) {
        interfaceCache.isInitialized = true
        switch result {
        case .success(let listing):
            interfaceCache.interfaces = listing.interfaces
            interfaceCache.virtualMACs = listing.virtualMACs
            interfaceCache.retryAt = listing.virtualMACs?.nextRetry
            interfaceCache.lastListingSucceeded = true
            // The kernel is responding, so forget the claims that timed out.
            addresses.claimFailures = addresses.claimFailures.filter { !$0.value.isTimeout }
            reconcileNetwork(at: now)
        case .failure(let error):
            if interfaceCache.lastListingSucceeded { logger.error("can't list the network interfaces: \(error)") }
            interfaceCache.lastListingSucceeded = false
            interfaceCache.retryAt = now.advanced(by: .seconds(1))
        }
        reportRemovedAddresses(at: now)
    }

    /// Handles a change in the set of floating addresses.
    func handleFloatingAddressChange(at now: Instant) {
        reconcileNetwork(at: now)
        // New addresses may need a virtual interface.
        if interfaceCache.virtualMACs != nil { refreshInterfaces() }
    }

    /// Updates everything that depends on the current interfaces.
    func reconcileNetwork(at now: Instant) {
        let networks = TrustedClients.networks(of: interfaces)
        setup.daemonState.update { $0.trustedClients.networks = networks }
        updateOrphanedAddresses(at: now)
        // An address whose DHCP lease is lost may go to another host, so release it despite open connections.
        for ip in Array(addresses.lingering.keys) where !driver.isFloating(ip) { stopLingering(ip) }
        gossip.update(
            interfaces: gossipInterfaces, floating: Set(driver.floating.map(\.ip)),
            unicastOnly: setup.configuration.cluster.unicastOnly)
        updateGossipAddresses(at: now)
        pruneClaimFailures()
        updateVRRPTransport(at: now)
        startConflictProbes(at: now)
        updatePenaltyAndWarnings(at: now)
        lifelines.floating = Set(driver.floating.map(\.ip))
        dhcp.problem = nil
        updateLeaseLink(at: now)
        updateSharing(at: now)
        updateHealth(at: now)
    }

    /// Returns the interface whose network contains a floating address; nil if there is none.
    func baseInterface(of ip: IPAddress) -> Interface? {
        if let interface = interfaceSelector.interface(for: ip, in: interfaces) { return interface }
        guard addresses.orphaned.isInGracePeriod(ip), let index = addresses.held[ip]?.interface else { return nil }
        return interfaces.first { $0.index == index && $0.isUp }
    }

    /// Returns the interface to add a floating address to: its base interface, or the virtual MAC interface on top of
    /// that.
    func targetInterface(of address: FloatingAddress) -> Interface? {
        guard let virtualMACs = interfaceCache.virtualMACs else { return baseInterface(of: address.ip) }
        return baseInterface(of: address.ip) == nil ? nil : virtualMACs.interface(of: address)
    }

    /// Points the cluster's mDNS name at the addresses held here, on their base interfaces. IPv6 link-local addresses
    /// are omitted, because browsers can't use them without an interface.
    func updateMDNSAddresses(of snapshot: NodeSnapshot) {
        // Older versions mistake the IPv6 form of an address for a foreign host's, and give up the name.
        let areAllMembersRecent = snapshot.members.allSatisfy { !$0.state.isPresent || $0.info.answersTCPProbes }
        let baseInterfaces = driver.floating.map { (ip: $0.ip, interface: baseInterface(of: $0.ip)?.index) }
        let candidates = baseInterfaces.compactMap { ip, interface in
            interface.map { MDNSDesiredState.HeldAddress(ip: ip, interface: $0) }
        }
        setup.names.setDesiredState(
            MDNSDesiredState(
                held: candidates.filter { addresses.held[$0.ip] != nil && !$0.ip.isLinkLocal },
                floating: Set(baseInterfaces.map(\.ip)),
                interfaces: Set(candidates.map(\.interface)),
                unmappedInterfaces: Set(
                    candidates.filter { !areAllMembersRecent || !$0.ip.isIPv4 && !$0.ip.isLinkLocal }.map(\.interface)))
        )
    }

    private var interfaceSelector: InterfaceSelector { InterfaceSelector(setup.configuration) }

    /// Updates the priority penalty and the warnings that follow from the state of the interfaces.
    private func updatePenaltyAndWarnings(at now: Instant) {
        driver.perform(driver.node.setPriorityPenalty(interfaceSelector.priorityPenalty(interfaces), at: now))
        let warnings = interfaceSelector.warnings(interfaces)
        for warning in warnings where !interfaceCache.warnings.contains(warning) { logger.warning("\(warning)") }
        interfaceCache.warnings = warnings
        setup.daemonState.update { $0.networkWarnings = warnings }
    }

    var gossipInterfaces: [Interface] { interfaceSelector.gossipInterfaces(interfaces) }

    /// Reads the kernel's notifications of link and address changes.
    func handleNetworkChanges(at now: Instant) {
        let changes = monitor.drain()
        for case .addressRemoved(let ip, let index, let port) in changes where addresses.held[ip]?.interface == index {
            // Skip addresses whose claim is still pending, and those that have been added again since.
            guard addresses.held[ip]?.pendingSince == nil, !changes.leavesAssigned(ip, on: index) else { continue }
            // Look up the process name now, because a short-lived program is about to exit.
            addresses.externallyRemoved.append(
                RemovedAddress(
                    binding: AddressBinding(ip: ip, interface: index), removedBy: NetlinkSender.describe(portID: port)))
        }
        // Refresh before reporting: the kernel itself removes the IPv6 addresses of an interface that goes down, which
        // isn't another program's doing.
        if changes.contains(where: requiresRefresh) { refreshInterfaces() } else { reportRemovedAddresses(at: now) }
    }

    /// Tells the node which of its addresses another program has removed, so that it restores them.
    private func reportRemovedAddresses(at now: Instant) {
        defer { addresses.externallyRemoved = [] }
        for removed in addresses.externallyRemoved
        where addresses.held[removed.binding.ip]?.interface == removed.binding.interface {
            addresses.held[removed.binding.ip]?.pendingSince = now
            driver.perform(driver.node.addressRemoved(removed.binding.ip, by: removed.removedBy, at: now))
        }
    }

    /// Whether a change is more than the renewal of a floating address, which most notifications are.
    private func requiresRefresh(_ change: NetworkChange) -> Bool {
        switch change {
        case .addressAdded(let address, _): !driver.isFloating(address.ip)
        case .addressRemoved(let ip, _, _): !driver.isFloating(ip)
        default: true
        }
    }

    /// Tells the node when a new local address has appeared. A renewed address doesn't count.
    private func updateGossipAddresses(at now: Instant) {
        let usable = gossipInterfaces.flatMap(\.addresses).filter { !$0.isTentative && !driver.isFloating($0.ip) }.map(
            \.ip)
        let isNew = usable.contains { interfaceCache.gossipAddresses?.contains($0) == false }
        interfaceCache.gossipAddresses = Set(usable)
        if isNew { driver.perform(driver.node.addressesChanged(at: now)) }
    }

    private func updateOrphanedAddresses(at now: Instant) {
        for ip in driver.floating.map(\.ip) {
            let hasNetwork = addresses.held[ip] == nil || interfaceSelector.interface(for: ip, in: interfaces) != nil
            addresses.orphaned.update(ip, hasNetwork: hasNetwork, at: now)
        }
    }

    /// Gives up the addresses whose network hasn't returned within the grace period.
    func expireOrphanedAddresses(at now: Instant) {
        guard addresses.orphaned.expire(at: now) else { return }
        startConflictProbes(at: now)
        updateHealth(at: now)
    }

    /// Tells the node its health, from the last self-check and the state of the network.
    func updateHealth(at now: Instant) {
        guard interfaceCache.isInitialized else { return }
        let actions = driver.node.update(
            health: Health(
                lastSelfCheck.reasons + interfaceSelector.nodeFaults(interfaces),
                needsAttention: lastSelfCheck.needsAttention,
                lacksData: lastSelfCheck.hasLostData),
            faults: addressProblems(at: now),
            release: lastSelfCheck.release, at: now)
        driver.perform(actions)
    }

    /// Returns why this node can't hold each address. Problems are per address, so that one bad address doesn't affect
    /// the others.
    private func addressProblems(at now: Instant) -> [IPAddress: Health.Reason] {
        var problems: [IPAddress: Health.Reason] = [:]
        for address in driver.floating {
            problems[address.ip] =
                addressProblem(of: address.ip, at: now) ?? interfaceCache.virtualMACs?.unavailableReason(of: address)
        }
        return problems
    }

    private func addressProblem(of ip: IPAddress, at now: Instant) -> Health.Reason? {
        if let owner = interfaces.first(where: { $0.hasOwnAddress(ip) }) {
            return .cannotClaim(Self.ownAddressMessage(ip, on: owner))
        }
        if let problem = interfaceSelector.floatingAddressFault(interfaces) { return problem }
        guard let interface = baseInterface(of: ip) else {
            return .cannotClaim(Self.outsideNetworkMessage(ip, interfaces))
        }
        if interface.isNetworkOrBroadcast(ip) { return .cannotClaim(Self.reservedAddressMessage(ip, on: interface)) }
        guard interface.isRunning else { return .linkDown("\(interface.name), the interface for \(ip), has no link") }
        if let failure = addresses.claimFailures[ip], failure.retryAt != nil { return .cannotClaim(failure.message) }
        if let problem = advertisingProblem(of: ip, on: interface) { return problem }
        return conflictProbe?.isProbing(for: ip) == true ? .starting : nil
    }

    private static func ownAddressMessage(_ ip: IPAddress, on interface: Interface) -> String {
        "\(ip) is this node's own address on \(interface.name), so it can't move to another node. The site is still served "
            + "there. In [floating] addresses, set an address that no device has"
    }

    private static func reservedAddressMessage(_ ip: IPAddress, on interface: Interface) -> String {
        "\(ip) is the network address or the broadcast address on \(interface.name), which no device can have. Set another "
            + "one in [floating] addresses"
    }

    static func outsideNetworkMessage(_ ip: IPAddress, _ interfaces: [Interface]) -> String {
        let networks = interfaces.filter { !$0.isLoopback }.flatMap { interface in
            interface.addresses.filter { !$0.isHostAddress }.map { "\(interface.name) \($0.ip)/\($0.prefix)" }
        }
        let list = networks.isEmpty ? "this node has none yet" : networks.joined(separator: ", ")
        return
            "\(ip) isn't in any network of this node (\(list)). In [floating] addresses, set an address from the nodes' "
            + "network"
    }

    /// Forgets the failures of addresses that are gone or have moved to another interface, where a claim may succeed.
    private func pruneClaimFailures() {
        addresses.claimFailures = addresses.claimFailures.filter {
            driver.isFloating($0.key) && baseInterface(of: $0.key)?.index == $0.value.interface
        }
    }
}

/// A floating address that another program has removed from its interface.
struct RemovedAddress: Sendable {
    let binding: AddressBinding
    /// The name of that program, if known.
    let removedBy: String?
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
