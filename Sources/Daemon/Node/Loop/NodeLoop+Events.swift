internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Settings
internal import Wire

/// Dispatches mailbox messages and network changes to the node and the components of the node thread.
extension NodeLoop {
    func handleMessage(_ message: Mailbox.Message) {
        let now = MonotonicClock.now()
        switch message {
        case .selfCheckFinished(let result):
            health.lastSelfCheck = result
            watchdog.record(result, at: now)
            health.update(at: now)
        case .setConfiguredKeys(let sealingKeys): keys.applyConfiguredKeys(sealingKeys, at: now)
        case .setConfiguration(let configuration): apply(configuration, at: now)
        case .keysStored(let ring, let isStored): keys.handleKeysStored(ring, isStored, at: now)
        case .pairingStored(let record, let isStored): keys.handlePairingStored(record, isStored, at: now)
        case .identityRenewed(let identity): restartNode(identity, at: now)
        case .adopted(let ip): handover.handleAdopted(ip, at: now)
        case .arpSuppressed(let ip, let isSuppressed): handover.handleARPSuppressed(ip, isSuppressed)
        case .lingeringConnections(let clients):
            handover.updateConnectionCounts(driver.node.countLiveConnections(clients), at: now)
        case .services(let services, let localPorts):
            sharing.updateServices(services, localPorts: localPorts, at: now)
            connections.setServicePorts(localPorts)
        case .sharingSupportChecked(let problem): sharing.handleSupportCheck(problem, at: now)
        case .sharePlanApplied(let plan):
            driver.perform(driver.node.didApplySharePlan(plan, at: now))
            handover.handleSharePlanApplied()
        case .sharedConnections(let clients):
            let counts = clients.map { driver.node.countLiveConnections($0) }
            sharing.handleConnectionCounts(counts, at: now)
            drain.handleConnectionCount(counts?.values.reduce(0, +), at: now)
        case .claimConfirmed(let binding):
            addresses.handleClaimConfirmed(binding)
            virtualMACs.handleClaimConfirmed(binding, at: now)
        case .claimFailed(let ip, let interface, let problem):
            if addresses.handleClaimFailed(ip, on: interface, problem, at: now) { health.update(at: now) }
        case .interfacesListed(let result): handleInterfaceListing(result, at: now)
        case .dhcpSocketOpened(let result): dhcp.handleSocketOpened(result, at: now)
        case .updateNode(let change): driver.perform(change(&driver.node, now))
        case .updateSite(let change): driver.perform(driver.node.updateSite(at: now) { change(&$0, now) })
        case .updateSettings(let change):
            // A completed commit may let the node serve, so it must first know whether the new port is bound.
            health.update(at: now)
            driver.perform(driver.node.updateSettings(at: now) { change(&$0, now) })
            publishState(at: now)
        case .publishState: publishState(at: now)
        case .updateRecords(let change): driver.perform(driver.node.updateRecords(at: now, change))
        case .confirmStorage(let awaitsActivation, let completion):
            confirmations.add(at: now, awaitsActivation: awaitsActivation, completion)
        case .setDrainedForUpdate(let isDrained):
            drain.setDrainedForUpdate(isDrained, at: now)
            publishState(at: now)
        case .button(let gesture, let isUpdating, let switchOff):
            let (actions, switchesOff) = driver.node.handleButton(gesture, isClusterUpdating: isUpdating, at: now)
            driver.perform(actions)
            if switchesOff { switchOff() }
        case .command(let handler):
            handler(NodeCommands(driver: driver, daemonState: setup.daemonState) { [self] in lights.isAvailable })
        case .stop: drain.stop(lingeringUntil: handover.lastDeadline, at: now)
        }
    }

    /// Replaces the node with one that has the new identity.
    private func restartNode(_ identity: RenewedIdentity, at now: Instant) {
        // Don't restart during shutdown.
        guard !drain.isStopping else { return }
        let wasDraining = driver.node.isDrainedByOperator
        keys.renewPairingSecret(identity.pairingSecret)
        driver.node = setup.makeNode(identity, after: driver.node, at: now)
        if let record = driver.node.pairingRecord { keys.store(record) }
        logger.notice("this node's ID is now \(identity.session.node)")
        sharing.setPlan(to: nil)
        // This makes the activator report the releases on disk again.
        setup.activator.scheduleGarbageCollection([])
        // The new node knows no conflicts, leaders or links yet.
        conflicts.reset()
        lifelines.setPeers([], at: now)
        driver.perform(driver.node.restoreDraining(wasDraining, at: now))
        reconcileNetwork(at: now)
    }

    /// Handles the result of listing the interfaces.
    private func handleInterfaceListing(_ result: Result<InterfaceSnapshot, SystemError>, at now: Instant) {
        if network.update(result, at: now) {
            addresses.forgetTimedOutClaims()
            reconcileNetwork(at: now)
        }
        addresses.reportRemovedAddresses(at: now)
    }

    /// Puts new settings in force on the node thread.
    private func apply(_ configuration: Configuration, at now: Instant) {
        let before = driver.configuration
        guard configuration != before else { return }
        driver.configuration = configuration
        for observer in setup.jobs.observers { observer.nodeWillApply(configuration) }
        lights.apply(configuration, replacing: before, at: now)
        guard
            configuration.floating != before.floating || configuration.sharedPorts != before.sharedPorts
        else { return }
        sharing.handleConfigurationChange(from: before, at: now)
        handover.startManagerIfNeeded()
        // Without a source address for standard mode, the node would resign.
        if configuration.floating.mode == .standard { standardMode.update(at: now) }
        driver.perform(driver.node.reconfigure(configuration.liveSettings, at: now))
        handleFloatingAddressChange(at: now)
    }

    /// Handles a change of the floating addresses or their settings.
    func handleFloatingAddressChange(at now: Instant) {
        if network.isInitialized { reconcileNetwork(at: now) }
    }

    /// Updates everything that depends on the current interfaces.
    private func reconcileNetwork(at now: Instant) {
        let networks = TrustedClients.networks(of: network.interfaces)
        let ownAddresses = network.interfaces.flatMap(\.addresses).map(\.ip)
        setup.daemonState.update { ($0.trustedClients.networks, $0.interfaceAddresses) = (networks, ownAddresses) }
        addresses.updateOrphanedAddresses(at: now)
        handover.releaseLostAddresses()
        gossip.update(
            interfaces: network.gossipInterfaces, floating: Set(driver.floatingAddresses.map(\.ip)),
            unicastOnly: setup.configuration.cluster.unicastOnly)
        network.updateGossipAddresses(at: now)
        addresses.pruneClaimFailures()
        virtualMACs.update()
        standardMode.update(at: now)
        conflicts.startProbes(at: now)
        network.updatePenaltyAndWarnings(at: now)
        lifelines.floating = Set(driver.floatingAddresses.map(\.ip))
        dhcp.handleNetworkChange(at: now)
        sharing.update(at: now)
        connections.setEndpoints(driver.floatingAddresses.map(\.ip), webPorts: driver.configuration.sharedPorts)
        health.update(at: now)
    }

    /// Reads the kernel's notifications of link and address changes.
    func handleNetworkChanges(at now: Instant) {
        let changes = monitor.drain()
        addresses.recordRemovals(changes, at: now)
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
