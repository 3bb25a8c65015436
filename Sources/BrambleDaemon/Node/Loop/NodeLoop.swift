internal import LinuxPlatform
internal import Logging
internal import Membership
internal import NodeCore
internal import Settings
internal import WebServer
internal import Wire

/// The node thread: it hands the node what happens and carries out what the node decides, and does nothing else.
///
/// Gossip, election, lights and the watchdog live here, away from HTTP: ten thousand slow downloads may not delay an
/// advertisement. Everything in it runs on the one thread that made it.
final class NodeLoop {
    /// Why the loop ended.
    enum Ending: Sendable {
        /// It was asked to stop, and the node has said good-bye.
        case stopped
        /// The kernel refused what the loop cannot do without.
        case failed(SystemError)
    }

    /// What other threads know of the node is never older than this while the loop turns; they take four times that
    /// for a standstill.
    private static let longestSilence = Duration.milliseconds(500)
    /// A deadline that is looked at no later than this was not slept through.
    private static let inTime = Duration.milliseconds(1)
    /// What changes at every turn, as counts do, is shown at most so often: a snapshot is not free.
    private static let shortestSilence = Duration.milliseconds(250)

    var setup: NodeSetup
    let logger: Logger
    let poller: Poller
    let gossip: GossipSocket
    /// Puts addresses on interfaces and takes them off, on a thread of its own: the kernel may take long over that.
    let network: NetworkKeeper
    let announcer: Announcer?
    let monitor: NetworkMonitor
    var node: Node
    /// The machine's interfaces, as far as the kernel has told.
    var links = LinkKnowledge()
    /// The floating addresses that are on them, or should be.
    var addresses = AddressesHere()
    private var copies = CopyFilter()
    var checked = CheckResult(reasons: [.starting], release: 0, isFullTurn: false)
    var lights: LightsDriver
    let desk: ControlDesk
    var watchdog: Watchdog
    /// Nil where packet sockets are refused: then strangers go unnoticed.
    var probe: ConflictProbe?
    var lifelines: Lifelines
    var knocks = Knocks()
    /// The way of advertisements in standard mode; nil in sealed mode, and where raw sockets are refused.
    var standard: StandardGroup?
    var leaseWire = LeaseWire()
    private var publishedAt = Instant.zero
    /// The key from which the salt of visitors' hashes follows.
    private var visitorKey: ClusterKey?
    /// What the node wants done, while that is being done.
    var agenda = Agenda()
    /// When the daemon ends even if the node has not handed everything over.
    var stopsAt: Instant?
    /// Nil where its thread cannot be started.
    let handover: HandoverKeeper?
    /// Answering for the floating addresses together with other nodes.
    var sharing: SharingHere

    /// How long the node may take to hand over: three members are asked in turn, once an interval; with a long interval
    /// not all of them.
    private static let longestFarewell = Duration.seconds(1)

    init(_ setup: NodeSetup) throws(SystemError) {
        let now = MonotonicClock.now()
        self.setup = setup
        logger = setup.logger
        poller = try Poller()
        gossip = try GossipSocket(
            port: setup.configuration.cluster.port, beginning: SealedLink.beginning, local: PairingMessage.magic)
        monitor = try NetworkMonitor()
        do {
            announcer = try Announcer()
        } catch {
            announcer = nil
            let warning = "this node can't tell the network when it takes over the floating address: \(error)"
            setup.facts.update { $0.warnings.append(warning) }
            setup.logger.warning("\(warning)")
        }
        node = setup.makeNode(at: now)
        lights = LightsDriver(
            configuration: setup.configuration.lights, note: setup.configuration.node.lightNote, facts: setup.facts,
            logger: setup.logger)
        watchdog = Watchdog(interval: Systemd.isListening ? Systemd.watchdogInterval() : nil, at: now)
        links.virtualMACs = setup.configuration.floating.virtualMAC ? VirtualMACs.Standing() : nil
        handover = Self.handoverKeeper(setup)
        sharing = SharingHere(setup)
        probe = try? ConflictProbe(
            for: setup.nodeConfiguration.floating.map(\.ip), of: node.keyRing, poller: poller,
            token: WakeSource.strangers.token)
        lifelines = Lifelines(port: gossip.port, floating: Set(setup.nodeConfiguration.floating.map(\.ip)))
        if let problem = lifelines.problem {
            setup.facts.update { $0.warnings.append(problem) }
            setup.logger.warning("\(problem)")
        }
        standard = Self.openStandardGroup(setup)
        try poller.add(setup.mailbox.wakeUp.descriptor, token: WakeSource.mailbox.token)
        for (descriptor, source) in zip(gossip.descriptors, [WakeSource.gossip4, .gossip6]) {
            try poller.add(descriptor, token: source.token)
        }
        for descriptor in standard?.descriptors ?? [] {
            try poller.add(descriptor, token: WakeSource.advertisements.token)
        }
        try poller.add(monitor.descriptor, token: WakeSource.network.token)
        network = try NetworkKeeper(
            setup.configuration,
            leftovers: Set(node.floatingAddresses.map(\.ip) + [setup.files.leasedAddress()].compactMap { $0 }),
            groups: gossip.groups, announcer: announcer, mailbox: setup.mailbox, logger: setup.logger)
        desk = try ControlDesk(setup)
    }

    /// Runs until it is asked to stop.
    func run() -> Ending {
        resumeDrain(at: MonotonicClock.now())
        lookAtNetwork()
        // Before it is known where, there is nothing to hear and nobody to speak to.
        while !links.isKnown, stopsAt == nil {
            _ = setup.mailbox.wakeUp.wait(until: Instant(nanoseconds: .max))
            for message in setup.mailbox.take() { obey(message) }
        }
        // The last of all: to the others an end of the connection is a death, unless they have heard the farewell.
        defer { lifelines.close() }
        while !isDone {
            do {
                let ready = try poller.wait(until: nextDeadline)
                turn(ready)
            } catch {
                letGo()
                return .failed(error)
            }
        }
        letGo()
        return .stopped
    }

    /// Leaves nothing behind, whatever the node came to.
    private func letGo() {
        // The others need not wait for this node's lease to end.
        perform(node.stopNow(at: MonotonicClock.now()))
        for address in floating { release(address.ip) }
        for ip in addresses.lingering.keys { stopLingering(ip) }
        handover?.post(.end)
        sharing.keeper?.end()
        network.end()
        lights.goDark()
        network.waitForEnd()
        sharing.keeper?.waitForEnd()
        desk.close()
    }

    private var isDone: Bool {
        guard let stopsAt else { return false }
        return node.isStopped && addresses.lingering.isEmpty || stopsAt <= MonotonicClock.now()
    }

    private var nextDeadline: Instant {
        var next = min(ask { $0.nextDeadline }, publishedAt.advanced(by: Self.longestSilence))
        func consider(_ deadline: Instant?) {
            if let deadline, deadline < next { next = deadline }
        }
        consider(lights.nextDeadline)
        consider(watchdog.nextDeadline)
        consider(addresses.nextDeadline)
        consider(probe?.nextDeadline)
        consider(links.retryAt)
        consider(lifelines.nextDeadline)
        consider(knocks.nextDeadline)
        consider(stopsAt)
        return next
    }

    /// Asks the node something at each turn, of which there are hundreds a second. Called on a property of a class, a
    /// method that changes nothing is given a copy, and that of a node counts dozens of references up and down; lent by
    /// `inout`, it is not copied.
    func ask<Answer>(_ question: (inout Node) -> Answer) -> Answer { question(&node) }

    /// One turn. What has arrived is read before any deadline is looked at: after a pause of this process the leader's
    /// advertisements may be waiting in the socket, and must be heard before their absence is concluded. When there was
    /// no pause the poller has just looked.
    private func turn(_ ready: [Poller.Ready]) {
        let (before, began) = (publishedAt, MonotonicClock.now())
        for event in ready {
            switch WakeSource(event.token) {
            case .mailbox: for message in setup.mailbox.take() { obey(message) }
            case .gossip4: receive(six: false)
            case .gossip6: receive(four: false)
            case .network: networkChanged(at: MonotonicClock.now())
            case .strangers: hearClaims(at: MonotonicClock.now())
            case .advertisements: receiveAdvertisements()
            case .dhcp: receiveDHCP()
            // After all that has arrived: see `lifelinesReady`.
            case .knock, .lifeline, nil: continue
            }
        }
        lifelinesReady(ready.filter { WakeSource($0.token) == .lifeline })
        let now = MonotonicClock.now()
        let due = ask { $0.nextDeadline }
        if due <= now {
            if due.duration(to: now) > Self.inTime || began.duration(to: now) > Self.inTime {
                receive()
                receiveAdvertisements()
            }
            hearSignsOfLife()
            perform(node.deadlineReached(at: MonotonicClock.now()))
        }
        if let due = links.retryAt, due <= now { lookAtNetwork() }
        homelessDeadline(at: now)
        retryClaim(at: now)
        giveUpAwaited(at: now)
        advanceProbe(at: now)
        advanceLifelines(at: now)
        knocksReady(ready.filter { WakeSource($0.token) == .knock }, at: now)
        closeIdleLeaseWire()
        lingerOn(at: now)
        lights.drive(at: now)
        desk.tell(watchdog.feed(with: checked, isSilent: node.siteAccess != .open, at: now))
        noteRequestsInFlight(at: now)
        if before == publishedAt, publishedAt.advanced(by: Self.shortestSilence) <= now { publish(at: now) }
    }

    /// Hands the node the datagrams that have arrived.
    func receive(four: Bool = true, six: Bool = true) {
        for datagram in gossip.receive(four: four, six: six) where !copies.isCopy(datagram) {
            perform(node.receive(datagram.bytes, from: sender(of: datagram), at: MonotonicClock.now()))
        }
    }

    private func obey(_ message: Mailbox.Message) {
        let now = MonotonicClock.now()
        switch message {
        case .checked(let result):
            checked = result
            watchdog.turned(result, at: now)
            updateHealth(at: now)
        case .rotate(let sealingKeys): use(sealingKeys, at: now)
        case .keepQuiet(let hours): lights.keepQuiet(in: hours, at: now)
        case .keysStored(let ring, let isStored): keysStored(ring, isStored, at: now)
        case .pairingStored(let record, let isStored): pairingStored(record, isStored, at: now)
        case .renewed(let identity): begin(identity, at: now)
        case .adopted(let ip): adopted(ip, at: now)
        case .silenced(let ip, let isSilent): silenced(ip, isSilent)
        case .underWay(let counts): noteUnderWay(counts, at: now)
        case .services(let services, let here): note(services, here: here, at: now)
        case .canShare(let problem): canShare(problem, at: now)
        case .shared(let plan): perform(node.shared(plan, at: now))
        case .finishing(let count): finishSharing(count, at: now)
        case .claimed(let place): claimed(place)
        case .refused(let ip, let interface, let problem): refused(ip, on: interface, problem, at: now)
        case .looked(let result): noteNetwork(result, at: now)
        case .leaseWire(let result): leaseWireOpened(result, at: now)
        case .site(let change): perform(node.changeSite(at: now) { change(&$0, now) })
        case .privacy(let privacy): perform(node.setPrivacy(privacy, at: now))
        case .apps(let reports): perform(node.tellApps(reports, at: now))
        case .programs(let programs): perform(node.tellPrograms(programs, at: now))
        case .traffic(let traffic): perform(node.tellTraffic(traffic))
        case .cutFromReleases(let isCutOff): perform(node.setCutFromReleases(isCutOff, at: now))
        case .asked(let request, let reply): reply(answer(request))
        case .stop:
            setup.drain.set(.bounded)
            stopsAt = addresses.lingering.values.map(\.deadline).reduce(now.advanced(by: Self.longestFarewell), max)
            beginFinishing(at: now)
            perform(node.stop(at: now))
        }
    }

    /// Lets the other threads see what the node knows.
    func publish(at now: Instant) {
        publishedAt = now
        node.hasLights = lights.isLit
        let snapshot = ask { $0.snapshot }
        let leftOut = (copies.copies, gossip.echoes, gossip.unread)
        let lifelines = lifelines.facts
        tellMembers(of: snapshot, at: now)
        tellNames(of: snapshot)
        let key = node.keyRing.newest.key
        if key != visitorKey {
            visitorKey = key
            setup.facts.visits.salt = key.visitorSalt
        }
        let advertisementDrops = standard?.drops ?? [:]
        setup.facts.update {
            $0.node = snapshot
            $0.advertisementDrops = advertisementDrops
            $0.leftOut = leftOut
            $0.lifelines = lifelines
            $0.seenAt = now
        }
    }
}
