internal import DHCP
internal import LinuxPlatform
internal import Logging
internal import Membership
internal import NodeCore
internal import Settings
internal import Wire

extension NodeLoop {
    /// Handles the result of listing the interfaces.
    func handleInterfaceListing(_ result: Result<InterfaceSnapshot, SystemError>, at now: Instant) {
        if network.update(result, at: now) {
            addresses.forgetTimedOutClaims()
            reconcileNetwork(at: now)
        }
        addresses.reportRemovedAddresses(at: now)
    }

    /// Handles a change in the set of floating addresses.
    func handleFloatingAddressChange(at now: Instant) {
        reconcileNetwork(at: now)
        // New addresses may need a virtual interface.
        if network.virtualMACs != nil { network.refresh() }
    }

    /// Updates everything that depends on the current interfaces.
    func reconcileNetwork(at now: Instant) {
        let networks = TrustedClients.networks(of: network.interfaces)
        setup.daemonState.update { $0.trustedClients.networks = networks }
        addresses.updateOrphanedAddresses(at: now)
        // An address whose DHCP lease is lost may go to another host, so release it despite open connections.
        for ip in Array(lingering.keys) where !driver.isFloating(ip) { stopLingering(ip) }
        gossip.update(
            interfaces: network.gossipInterfaces, floating: Set(driver.floating.map(\.ip)),
            unicastOnly: setup.configuration.cluster.unicastOnly)
        network.updateGossipAddresses(at: now)
        addresses.pruneClaimFailures()
        updateVRRPTransport(at: now)
        startConflictProbes(at: now)
        network.updatePenaltyAndWarnings(at: now)
        lifelines.floating = Set(driver.floating.map(\.ip))
        dhcp.problem = nil
        updateLeaseLink(at: now)
        updateSharing(at: now)
        updateHealth(at: now)
    }

    /// Points the cluster's mDNS name at the addresses held here, on their base interfaces. IPv6 link-local addresses
    /// are omitted, because browsers can't use them without an interface.
    func updateMDNSAddresses(of snapshot: NodeSnapshot) {
        // Older versions mistake the IPv6 form of an address for a foreign host's, and give up the name.
        let areAllMembersRecent = snapshot.members.allSatisfy { !$0.state.isPresent || $0.info.answersTCPProbes }
        let baseInterfaces = driver.floating.map { (ip: $0.ip, interface: addresses.baseInterface(of: $0.ip)?.index) }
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

    /// Reads the kernel's notifications of link and address changes.
    func handleNetworkChanges(at now: Instant) {
        let changes = monitor.drain()
        addresses.recordRemovals(changes)
        // Refresh before reporting: the kernel itself removes the IPv6 addresses of an interface that goes down, which
        // isn't another program's doing.
        if changes.contains(where: requiresRefresh) {
            network.refresh()
        } else {
            addresses.reportRemovedAddresses(at: now)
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

    /// Tells the node its health, from the last self-check and the state of the network.
    func updateHealth(at now: Instant) {
        guard network.isInitialized else { return }
        let actions = driver.node.update(
            health: Health(
                lastSelfCheck.reasons + network.selector.nodeFaults(network.interfaces),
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
                addressProblem(of: address.ip, at: now) ?? network.virtualMACs?.unavailableReason(of: address)
        }
        return problems
    }

    private func addressProblem(of ip: IPAddress, at now: Instant) -> Health.Reason? {
        if let owner = network.interfaces.first(where: { $0.hasOwnAddress(ip) }) {
            return .cannotClaim(Self.ownAddressMessage(ip, on: owner))
        }
        if let problem = network.selector.floatingAddressFault(network.interfaces) { return problem }
        guard let interface = addresses.baseInterface(of: ip) else {
            return .cannotClaim(network.outsideNetworkMessage(ip))
        }
        if interface.isNetworkOrBroadcast(ip) { return .cannotClaim(Self.reservedAddressMessage(ip, on: interface)) }
        guard interface.isRunning else { return .linkDown("\(interface.name), the interface for \(ip), has no link") }
        if let problem = addresses.claimProblem(of: ip) { return .cannotClaim(problem) }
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
}
