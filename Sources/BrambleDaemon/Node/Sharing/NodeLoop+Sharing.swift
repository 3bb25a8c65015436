internal import Balancing
internal import Exchange
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Settings
internal import WebServer
internal import Wire

/// What the node thread knows of answering for the floating addresses together with other nodes.
struct SharingHere {
    /// Nil where nobody wants that.
    let keeper: ShareKeeper?
    /// Whether the kernel can do it; nil before that is known.
    var isPossible: Bool?
    /// Why this node leaves it to others; nil if it doesn't.
    var obstacle: String?
    /// The interface that the addresses belong on.
    var link: String?
    var plan: SharePlan?
    /// What there is beside the web server, and what of that is here.
    var services: [Configuration.Service] = []
    var servicesHere: [UInt16] = []
    /// False once it is out of service and has answered its last visitor.
    var isBusy = true
    /// When that was looked at last, and whether it was out of service then.
    var lastLook = (at: Instant.zero, wasDraining: false)
    /// Since when the node finishes what is under way, on its way out.
    var finishesSince: Instant?
    /// How many connections to the addresses it has then; nil while that isn't known.
    var connections: Int?

    init(_ setup: NodeSetup) {
        let configuration = setup.configuration
        let node = setup.nodeConfiguration
        let hasAddresses = !node.floating.isEmpty || node.leasedRouterID != nil
        if node.mode == .standard {
            obstacle = "in standard mode only the leader answers"
        } else if configuration.floating.virtualMAC {
            obstacle = "with [floating] virtual_mac only the leader answers"
        } else if !configuration.http.addresses.isEmpty {
            obstacle = "[http] addresses lets this node listen at single addresses only"
        }
        guard hasAddresses, obstacle == nil else {
            keeper = nil
            return
        }
        keeper = try? ShareKeeper(configuration, mailbox: setup.mailbox, logger: setup.logger)
    }
}

extension NodeLoop {
    /// The kernel can do it, or can't for this reason.
    func canShare(_ problem: String?, at now: Instant) {
        sharing.isPossible = problem == nil
        if let problem {
            sharing.obstacle = problem
            // If the packet filter is missing, people know what to do about it already.
            logger.info("only the leader answers at the floating addresses: \(problem)")
        }
        updateSharing(at: now)
    }

    /// Tells the node what it can do, by the interfaces that there are.
    func updateSharing(at now: Instant) {
        defer {
            let obstacle = sharing.obstacle
            setup.facts.update { $0.shareObstacle = obstacle }
        }
        guard sharing.keeper != nil, sharing.isPossible == true else { return }
        guard let link = floating.lazy.compactMap({ self.home(of: $0.ip) }).first else {
            return perform(node.setSharePart(nil, at: now))
        }
        let isNewLink = link.name != sharing.link
        sharing.link = link.name
        sharing.obstacle = nil
        if !setup.configuration.floating.share {
            sharing.obstacle = "[floating] share is off"
        } else if VirtualLinks.isWireless(link.name) {
            sharing.obstacle = "\(link.name) is a Wi-Fi interface, and only nodes on a cable answer together"
        }
        let own = Set(floating.map(\.ip))
        let place = SharePlace(
            ipv4: link.ownAddress(ipv4: true, except: own)?.ip, ipv6: link.ownAddress(ipv4: false, except: own)?.ip)
        var part = SharePart(
            place: place, weight: sharing.obstacle == nil ? setup.configuration.floating.weight : nil)
        (part.hasServices, part.services) = (!sharing.services.isEmpty, sharing.servicesHere)
        part.isBusy = sharing.isBusy
        part.scope = ShareNote.scope(of: sharedAddresses, ports: setup.configuration.sharedPorts)
        setup.facts.update { $0.shareAddress = place.ipv4 }
        perform(node.setSharePart(part, at: now))
        if isNewLink || sharing.plan != nil { useSharePlan() }
    }

    func note(_ services: [Configuration.Service], here: [UInt16], at now: Instant) {
        (sharing.services, sharing.servicesHere) = (services, here)
        setup.facts.update { $0.services = services }
        updateSharing(at: now)
    }

    /// Answers by this plan from now on.
    func share(by plan: SharePlan?) {
        tellOfSharing(from: sharing.plan, to: plan)
        sharing.plan = plan
        useSharePlan()
    }

    private var sharedAddresses: [IPAddress] { floating.map(\.ip).filter { home(of: $0)?.name == sharing.link } }

    private func useSharePlan() {
        guard let plan = sharing.plan, let link = sharing.link else { return sharing.keeper?.use(nil) ?? () }
        sharing.keeper?.use(.init(plan: plan, addresses: sharedAddresses, link: link, services: sharing.services))
    }

    /// The ports of an address whose connections find their node by the plan, also those that began at its holder.
    func sharedPorts(at ip: IPAddress) -> [UInt16] {
        guard node.isSharing, let plan = sharing.plan, sharedAddresses.contains(ip),
            let former = node.holder(of: ip),
            plan.members.contains(where: { $0.node == former })
        else { return [] }
        return setup.configuration.sharedPorts + sharing.services.map(\.port)
    }

    private func tellOfSharing(from old: SharePlan?, to new: SharePlan?) {
        func takers(_ plan: SharePlan?) -> [NodeID] { plan?.members.filter { $0.weight > 0 }.map(\.node) ?? [] }
        let now = takers(new)
        guard now != takers(old), now.count > 1 || takers(old).count > 1 else { return }
        let names = node.snapshot.names
        let list = PlainNumbers.list(now.map { names[$0] ?? $0.short }.sorted(by: NameOrder.isBefore))
        logger.info("new connections to the floating address go to \(list.isEmpty ? "its holder" : list)")
    }

    // MARK: - Datagrams from a floating address

    func send(_ bytes: [UInt8], from origin: IPAddress, to destination: SocketAddress) {
        var destination = destination
        if destination.ip.isLinkLocal, let link = interfaces.first(where: { $0.name == sharing.link }) {
            destination = SocketAddress(ip: destination.ip, port: destination.port, interface: link.index)
        }
        if let error = gossip.send(bytes, to: destination, from: origin) { logger.debug("\(error)") }
    }

    /// Who has sent a datagram. The packet filter marks those that come from an address that this node holds itself: they are of
    /// another node, which their header names.
    func sender(of datagram: GossipSocket.Datagram) -> SocketAddress {
        guard datagram.source.port == ShareRules.trialPort,
            sharing.plan?.members.contains(where: { [$0.place.ipv4, $0.place.ipv6].contains(datagram.source.ip) })
                == true,
            let node = SealedLink.sender(of: datagram.bytes), let address = self.node.address(of: node)
        else { return datagram.source }
        return address
    }

    // MARK: - The way out

    /// Others wait until this node can be switched off.
    func noteRequestsInFlight(at now: Instant) {
        guard sharing.lastLook.at.advanced(by: .milliseconds(100)) <= now else { return }
        endFinishing(at: now)
        // The web server needs a moment to count its requests.
        let isCounted = node.isDraining && sharing.lastLook.wasDraining
        sharing.lastLook = (now, node.isDraining)
        let isBusy = !isCounted || (setup.facts.now.traffic?().requestsInFlight ?? 0) > 0
        guard isBusy != sharing.isBusy else { return }
        sharing.isBusy = isBusy
        updateSharing(at: now)
    }

    /// Before the node stops: it finishes what is under way here, while others answer new visitors.
    func beginFinishing(at now: Instant) {
        guard node.isSharing || node.lendsApps else { return }
        let deadline = now.advanced(by: setup.configuration.http.drainTimeout + Lingering.reserve)
        sharing.finishesSince = now
        stopsAt = max(stopsAt ?? deadline, deadline)
        perform(node.setFinishing(true, at: now))
        if node.isSharing { sharing.keeper?.count() } else { sharing.connections = 0 }
    }

    /// So many connections are under way here; nil if that can't be told.
    func finishSharing(_ count: Int?, at now: Instant) {
        sharing.connections = count
        endFinishing(at: now)
    }

    private func endFinishing(at now: Instant) {
        guard let since = sharing.finishesSince, since.advanced(by: Lingering.shortest) <= now,
            sharing.connections == 0, setup.fetcher.exchange.openTunnels() == 0
        else { return }
        sharing.finishesSince = nil
        perform(node.setFinishing(false, at: now))
    }
}
