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
        handover.releaseLostAddresses()
        gossip.update(
            interfaces: network.gossipInterfaces, floating: Set(driver.floating.map(\.ip)),
            unicastOnly: setup.configuration.cluster.unicastOnly)
        network.updateGossipAddresses(at: now)
        addresses.pruneClaimFailures()
        standardMode.update(at: now)
        conflicts.startProbes(at: now)
        network.updatePenaltyAndWarnings(at: now)
        lifelines.floating = Set(driver.floating.map(\.ip))
        dhcp.handleNetworkChange(at: now)
        sharing.update(at: now)
        health.update(at: now)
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
}
