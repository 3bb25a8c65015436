internal import Alerting
internal import Exchange
internal import FeatureKit
internal import Logging
internal import NodeCore
internal import Publishing
internal import ReverseProxy
internal import WebServer
internal import Wire

/// Dispatches the node's actions to the components of the node thread and to other threads.
extension NodeLoop: ActionExecutor {
    func execute(_ action: Action, at now: Instant) {
        switch action {
        case .send(let bytes, let destination): gossipTransport.send(bytes, to: destination)
        case .advertise(let advertisement): standardMode.advertise(advertisement)
        case .claim(let address): addresses.claim(address, at: now) { handover.reclaim($0) }
        case .release(let address):
            addresses.release(address.ip)
            handover.didRelease(address.ip)
        case .relinquish(let address): handover.startLingering(address)
        case .prepareTakeover(let address, let holder): handover.adopt(address, from: holder)
        case .applySharePlan(let plan): sharing.setPlan(to: plan)
        case .divertConnections(let node, let replaysSYNs):
            sharing.ruleManager?.divertConnections(from: node, replaysSYNs: replaysSYNs)
        case .tickle(let lost, let node, let isRepeat):
            connections.tickle(lost)
            guard !isRepeat else { break }
            let name = driver.node.snapshot.memberNames[node] ?? node.short
            logger.info("\(name) is gone, so its clients are told to connect again (connections: \(lost.count))")
        case .sendFrom(let origin, let bytes, let destination):
            gossipTransport.send(bytes, from: origin, to: destination)
        case .setLifelines(let peers): lifelines.setPeers(peers, at: now)
        case .probeLiveness(let node): lifelineHandler.sendLivenessProbe(node, at: now)
        case .probeTCP(let target): portProbes.start(target, at: now)
        case .announce(let address): addresses.announce(address)
        case .storePeers(let peers): setup.fileWriter.save(peers)
        case .sendDHCP(let request): dhcp.send(request)
        case .storeLease(let record):
            setup.fileWriter.save(record)
            virtualMACs.update()
        case .storeKeys(let ring):
            keys.store(ring)
            SessionTicketKeys.shared.removeAll()
        case .archiveKeys: setup.fileWriter.save(nil) { _ in }
        case .storePairing(let record): keys.store(record)
        case .fetch(let release, let sources, let receivers):
            setup.fetcher.fetch(release, from: sources, with: receivers)
        case .prefetch(let release, let sources, let receivers):
            setup.fetcher.fetchInBackground(release, from: sources, with: receivers)
        case .stopPrefetching: setup.fetcher.cancelBackgroundFetch()
        case .serve(let release): setup.activator.activate(release)
        case .serveDrafts(let drafts): setup.activator.serveDrafts(drafts)
        case .serveHosts(let sites): serveHosts(sites)
        case .removeReleases(let releases): setup.activator.scheduleGarbageCollection(releases)
        case .setSiteAccess(let access): setSiteAccess(access)
        case .storeSite(let bytes, let writeID): storeSite(bytes, writeID)
        case .settings(let task): setup.settings.enqueue(task)
        case .setUpstreams(let reports, let node, let address):
            setup.apps.post(.health(reports, of: node, at: ReleasePort.address(forGossip: address)))
        case .removeUpstreams(let node): setup.apps.post(.nodeRemoved(node))
        case .recordPrograms(let programs, let node): setup.apps.post(.programs(programs, of: node))
        case .recordConnectors(let message, let node): setup.jobs.connectors?.receive(message, of: node, at: now)
        case .receiveTelemetry(let bytes, let node) where bytes.first == ConditionGossip.Message.code:
            setup.daemonState.conditionDatagrams.continuation.yield((bytes, node))
        case .receiveTelemetry(let bytes, let node):
            setup.daemonState.telemetry.messages.continuation.yield((bytes, node))
        case .recordTraffic(let traffic, let node): setup.apps.post(.traffic(traffic, of: node))
        case .addTicketKey(let key): SessionTicketKeys.shared.add(key)
        case .setFloatingAddresses: handleFloatingAddressChange(at: now)
        case .showSignal(let signal): lights.show(signal, at: now)
        case .log(let event):
            log(event)
            publisher.enqueue(event)
            for observer in setup.jobs.observers { observer.node(driver.node.session.node, didLog: event) }
            if case .draining(let isDraining) = event { drain.applyState(isDraining) }
        case .restartWithNewID: requestNewIdentity()
        }
    }

    /// Opens or suspends all sites. The hold and the relay come first, so that no request gets 503 in between.
    private func setSiteAccess(_ access: SiteAccess) {
        SiteRelayRoutes.update(setup.apps.registry.siteRelay, from: driver.node.snapshot)
        // An open node keeps its hold, because it may still be loading its release.
        if access != .open { setup.site.setHoldsRequests(access == .awaitingPeers) }
        setup.site.setSuspensionReason(access.unavailableMessage, servesHostsToPeers: access == .behind)
    }

    /// Activates the hosts' own sites and app programs. These hosts stop showing the main site immediately, although
    /// loading their own may take a moment.
    private func serveHosts(_ hosts: [HostedSite]) {
        let sites = hosts.filter { AppSite.app(of: $0.host) == nil }
        SiteRelayRoutes.update(setup.apps.registry.siteRelay, from: driver.node.snapshot)
        setup.site.setVirtualHosts(sites.map(\.host))
        // Not left to the activator's thread, because the next action may open the node to visitors.
        for site in sites {
            let hostSite = setup.site.virtualHostSite(of: site.host)
            hostSite?.setHoldsRequests(!site.isStale)
            if site.isStale { hostSite?.setSuspensionReason(SiteAccess.behind.unavailableMessage) }
        }
        setup.activator.serveHosts(sites)
        setup.apps.post(.published(hosts))
        setup.jobs.connectors?.setPrograms(hosts)
    }

    /// Writes the site replication state to disk in the background, and posts the result to the mailbox.
    private func storeSite(_ bytes: [UInt8], _ writeID: UInt32) {
        let mailbox = setup.mailbox
        drain.storeAppDrains()
        setup.fileWriter.save(sharedState: bytes) { isStored in
            let isVolatile = SystemNotices().isDataInMemory
            mailbox.post(
                .updateSite {
                    isStored
                        ? $0.persistCompleted(writeID, isVolatile: isVolatile, at: $1)
                        : $0.persistFailed(writeID, at: $1)
                })
        }
    }

    func publishState(at now: Instant) {
        driver.node.hasLights = lights.isAvailable
        publisher.publish(at: now)
        if let node = setup.daemonState.snapshot.node {
            SiteRelayRoutes.update(setup.apps.registry.siteRelay, from: node)
        }
    }

    private func log(_ event: Event) {
        switch event.level {
        case .info: logger.info("\(event.text)")
        case .notice: logger.notice("\(event.text)")
        case .warning: logger.warning("\(event.text)")
        }
    }

    /// Requests a new node ID. The node is replaced once the ID is on disk, keeping the sockets. Until then the old
    /// node, which has released everything, stays idle.
    private func requestNewIdentity() {
        let mailbox = setup.mailbox
        setup.fileWriter.renewIdentity { mailbox.post(.identityRenewed($0)) }
    }
}
