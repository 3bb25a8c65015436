internal import DHCP
internal import LinuxPlatform
internal import Logging
internal import Membership
internal import NodeCore
internal import Settings
internal import Wire

extension NodeLoop {
    var floating: [FloatingAddress] { node.floatingAddresses }
    var interfaces: [Interface] { interfaceCache.interfaces }

    /// Has the interfaces listed anew. The kernel may take long over that, and says so by the mailbox.
    func refreshInterfaces() {
        interfaceCache.retryAt = nil
        interfaceManager.refresh(for: floating)
    }

    /// The interfaces have been listed anew, or could not be.
    func handleInterfaceListing(_ result: Result<InterfaceSnapshot, SystemError>, at now: Instant) {
        interfaceCache.isInitialized = true
        switch result {
        case .success(let listing):
            interfaceCache.interfaces = listing.interfaces
            interfaceCache.virtualMACs = listing.virtualMACs
            interfaceCache.retryAt = listing.virtualMACs?.nextRetry
            interfaceCache.lastListingSucceeded = true
            // The kernel answers, or answers again.
            addresses.claimFailures = addresses.claimFailures.filter { !$0.value.isTimeout }
            reconcileNetwork(at: now)
        case .failure(let error):
            if interfaceCache.lastListingSucceeded { logger.error("can't list the network interfaces: \(error)") }
            interfaceCache.lastListingSucceeded = false
            interfaceCache.retryAt = now.advanced(by: .seconds(1))
        }
        reportRemovedAddresses(at: now)
    }

    /// The floating addresses are others from now on.
    func handleFloatingAddressChange(at now: Instant) {
        reconcileNetwork(at: now)
        // Some may need an interface of their own.
        if interfaceCache.virtualMACs != nil { refreshInterfaces() }
    }

    /// Draws the conclusions from the interfaces that there are.
    func reconcileNetwork(at now: Instant) {
        let networks = TrustedClients.networks(of: interfaces)
        setup.daemonState.update { $0.trustedClients.networks = networks }
        updateOrphanedAddresses(at: now)
        // A lease that is lost is another's to have, whatever is under way.
        for ip in Array(addresses.lingering.keys) where !isFloating(ip) { stopLingering(ip) }
        gossip.update(
            interfaces: gossipInterfaces, floating: Set(floating.map(\.ip)),
            unicastOnly: setup.configuration.cluster.unicastOnly)
        updateGossipAddresses(at: now)
        pruneClaimFailures()
        updateVRRPTransport(at: now)
        startConflictProbes(at: now)
        updatePenaltyAndWarnings(at: now)
        lifelines.floating = Set(floating.map(\.ip))
        dhcp.problem = nil
        updateLeaseLink(at: now)
        updateSharing(at: now)
        updateHealth(at: now)
    }

    /// The interface that a floating address goes on; nil if it lies in no network of this node.
    func baseInterface(of ip: IPAddress) -> Interface? {
        if let interface = interfaceSelector.interface(for: ip, in: interfaces) { return interface }
        guard addresses.orphaned.isInGracePeriod(ip), let index = addresses.held[ip]?.interface else { return nil }
        return interfaces.first { $0.index == index && $0.isUp }
    }

    /// The interface that a floating address is put on: its home, or the one with its virtual router's MAC address there.
    func targetInterface(of address: FloatingAddress) -> Interface? {
        guard let virtualMACs = interfaceCache.virtualMACs else { return baseInterface(of: address.ip) }
        return baseInterface(of: address.ip) == nil ? nil : virtualMACs.interface(of: address)
    }

    /// Has the cluster's name lead to what is held here: in the network that the address is in, whatever it is put on. Not to
    /// link-local addresses of IPv6: browsers take none without an interface.
    func updateMDNSAddresses(of snapshot: NodeSnapshot) {
        // An earlier version takes the IPv6 form of an address for a stranger's, and gives the name up.
        let areAllMembersRecent = snapshot.members.allSatisfy { !$0.state.isPresent || $0.info.answersTCPProbes }
        let baseInterfaces = floating.map { (ip: $0.ip, interface: baseInterface(of: $0.ip)?.index) }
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

    /// What the interfaces mean beside obstacles: a lower priority, and sentences for people.
    private func updatePenaltyAndWarnings(at now: Instant) {
        perform(node.setPriorityPenalty(interfaceSelector.priorityPenalty(interfaces), at: now))
        let warnings = interfaceSelector.warnings(interfaces)
        for warning in warnings where !interfaceCache.warnings.contains(warning) { logger.warning("\(warning)") }
        interfaceCache.warnings = warnings
        setup.daemonState.update { $0.networkWarnings = warnings }
    }

    var gossipInterfaces: [Interface] { interfaceSelector.gossipInterfaces(interfaces) }

    /// Reads what the kernel tells of links and addresses.
    func handleNetworkChanges(at now: Instant) {
        let changes = monitor.drain()
        for case .addressRemoved(let ip, let index, let port) in changes where addresses.held[ip]?.interface == index {
            // What is on its way there has not been taken away, nor has what is there again by now.
            guard addresses.held[ip]?.pendingSince == nil, !changes.leavesAssigned(ip, on: index) else { continue }
            // At once: a program that only does this ends in a moment, and has no name any more.
            addresses.externallyRemoved.append(
                RemovedAddress(
                    binding: AddressBinding(ip: ip, interface: index), removedBy: NetlinkSender.describe(portID: port)))
        }
        // Before that is told: an interface that is off loses its IPv6 addresses by the kernel's own hand, and nobody
        // stripped them.
        if changes.contains(where: requiresRefresh) { refreshInterfaces() } else { reportRemovedAddresses(at: now) }
    }

    /// Tells the node of addresses that were taken away and should be there still.
    private func reportRemovedAddresses(at now: Instant) {
        defer { addresses.externallyRemoved = [] }
        for removed in addresses.externallyRemoved
        where addresses.held[removed.binding.ip]?.interface == removed.binding.interface {
            addresses.held[removed.binding.ip]?.pendingSince = now
            perform(node.addressRemoved(removed.binding.ip, by: removed.removedBy, at: now))
        }
    }

    /// Whether a change is more than the renewals of our own leases, which are most of what is heard.
    private func requiresRefresh(_ change: NetworkChange) -> Bool {
        switch change {
        case .addressAdded(let address, _): !isFloating(address.ip)
        case .addressRemoved(let ip, _, _): !isFloating(ip)
        default: true
        }
    }

    /// Tells the node when there is an address that was not there before: a renewal of one is none.
    private func updateGossipAddresses(at now: Instant) {
        let usable = gossipInterfaces.flatMap(\.addresses).filter { !$0.isTentative && !isFloating($0.ip) }.map(\.ip)
        let isNew = usable.contains { interfaceCache.gossipAddresses?.contains($0) == false }
        interfaceCache.gossipAddresses = Set(usable)
        if isNew { perform(node.addressesChanged(at: now)) }
    }

    private func updateOrphanedAddresses(at now: Instant) {
        for ip in floating.map(\.ip) {
            let hasNetwork = addresses.held[ip] == nil || interfaceSelector.interface(for: ip, in: interfaces) != nil
            addresses.orphaned.update(ip, hasNetwork: hasNetwork, at: now)
        }
    }

    /// Gives up the addresses whose network has not come back.
    func expireOrphanedAddresses(at now: Instant) {
        guard addresses.orphaned.expire(at: now) else { return }
        startConflictProbes(at: now)
        updateHealth(at: now)
    }

    private func isFloating(_ ip: IPAddress) -> Bool { floating.contains { $0.ip == ip } }

    /// Tells the node what stands against it: what the self-check found, and what this thread sees of the network.
    func updateHealth(at now: Instant) {
        guard interfaceCache.isInitialized else { return }
        let actions = node.update(
            health: Health(
                lastSelfCheck.reasons + interfaceSelector.nodeFaults(interfaces),
                needsAttention: lastSelfCheck.needsAttention,
                lacksData: lastSelfCheck.hasLostData),
            faults: addressProblems(at: now),
            release: lastSelfCheck.release, at: now)
        perform(actions)
    }

    /// What stands against single addresses. One that is badly chosen must not take the others down.
    private func addressProblems(at now: Instant) -> [IPAddress: Health.Reason] {
        var problems: [IPAddress: Health.Reason] = [:]
        for address in floating {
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

    /// What was refused on one interface may be granted on another.
    private func pruneClaimFailures() {
        addresses.claimFailures = addresses.claimFailures.filter {
            isFloating($0.key) && baseInterface(of: $0.key)?.index == $0.value.interface
        }
    }
}

/// A floating address that somebody took from its interface.
struct RemovedAddress: Sendable {
    let binding: AddressBinding
    /// Who it was, as far as that is known.
    let removedBy: String?
}

extension [NetworkChange] {
    /// Whether the last word on an address is that it is on the interface.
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
