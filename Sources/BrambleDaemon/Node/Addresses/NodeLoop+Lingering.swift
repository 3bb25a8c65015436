internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Settings
internal import Wire

/// A floating address that another node answers for by now, and that is kept here for what is under way.
struct LingeringAddress {
    let interface: UInt32
    let startedAt: Instant
    /// When it ends, whatever is under way.
    let deadline: Instant
    /// By when questions for it must go unanswered here; nil when they do.
    var suppressionDeadline: Instant?
    /// When its lease is to be renewed.
    var renewAt: Instant
    /// How many connections to it there were when they were last counted; nil if that is not known.
    var connectionCount: Int?

    /// Clients that have not heard of the move yet come here still; by then the successor has announced the address
    /// three times.
    static let minDuration = Duration.milliseconds(300)
    /// The time for silencing it. Two nodes answering is worse than a connection cut off.
    static let suppressionTimeout = Duration.milliseconds(250)
    static let renewalInterval = Duration.milliseconds(250)
    /// The web server cuts off what it has at the end of its own time; its last word needs the address.
    static let closeMargin = Duration.milliseconds(200)
}

/// Planned moves: no connection is cut off at either end (`HandoverRules`).
extension NodeLoop {
    static func makeHandoverManager(_ setup: NodeSetup) -> HandoverManager? {
        // With a MAC address that moves along, two nodes would send from one: the switch would not know where it is.
        let node = setup.nodeConfiguration
        let hasAddresses = !node.floatingAddresses.isEmpty || node.leasedRouterID != nil
        guard hasAddresses, node.mode == .sealed, !setup.configuration.floating.usesVirtualMAC else { return nil }
        let maxDuration = setup.configuration.http.drainTimeout + LingeringAddress.closeMargin + .seconds(1)
        return try? HandoverManager(
            port: setup.configuration.cluster.port, maxDuration: maxDuration, mailbox: setup.mailbox,
            daemonState: setup.daemonState,
            logger: setup.logger)
    }

    private func handoverLink(on index: UInt32?) -> HandoverRules.Link? {
        interfaces.first { $0.index == index }.flatMap { HandoverRules.Link($0, floating: Set(floating.map(\.ip))) }
    }

    // MARK: - The successor

    /// Prepares to take an address over. The answer comes by the mailbox in any case, in a later turn.
    func adopt(_ address: FloatingAddress, from holder: SocketAddress) {
        guard let handover, let link = handoverLink(on: targetInterface(of: address)?.index) else {
            return setup.mailbox.post(.adopted(address.ip))
        }
        handover.post(.adopt(address.ip, on: link, from: holder.ip, shared: sharedPorts(at: address.ip)))
    }

    func handleAdopted(_ ip: IPAddress, at now: Instant) {
        perform(node.didPrepareTakeover(ip, at: now))
        // It came to nothing, but the rules speak for this node: back to silence.
        guard let lingering = addresses.lingering[ip], let link = handoverLink(on: lingering.interface) else { return }
        handover?.post(.suppressARP(ip, on: link))
    }

    /// This node wants the address again: it is to speak, and what lingered is its own.
    func reclaimLingering(_ binding: AddressBinding) {
        guard let lingering = addresses.lingering.removeValue(forKey: binding.ip) else { return }
        if lingering.interface != binding.interface {
            interfaceManager.release(AddressBinding(ip: binding.ip, interface: lingering.interface))
        }
        handover?.post(.resumeARP(binding.ip))
        updateDrainMode()
    }

    // MARK: - The former holder

    /// Lets an address go that another node answers for: at once, or when what is under way is finished.
    func startLingering(_ address: FloatingAddress) {
        guard let handover, let interface = addresses.held[address.ip]?.interface,
            let link = handoverLink(on: interface)
        else {
            release(address.ip)
            return perform(node.didRelinquish(address.ip))
        }
        let now = MonotonicClock.now()
        let deadline = now.advanced(by: setup.configuration.http.drainTimeout + LingeringAddress.closeMargin)
        addresses.held[address.ip] = nil
        addresses.lingering[address.ip] = LingeringAddress(
            interface: interface, startedAt: now, deadline: deadline,
            suppressionDeadline: now.advanced(by: LingeringAddress.suppressionTimeout),
            renewAt: now.advanced(by: LingeringAddress.renewalInterval))
        handover.post(.suppressARP(address.ip, on: link))
        if let stopDeadline { self.stopDeadline = max(stopDeadline, deadline) }
    }

    func handleARPSuppressed(_ ip: IPAddress, _ isSuppressed: Bool) {
        guard var lingering = addresses.lingering[ip] else { return }
        if isSuppressed {
            lingering.suppressionDeadline = nil
            addresses.lingering[ip] = lingering
            // From here on each response is the last of its connection, whose next one finds the new holder.
            updateDrainMode()
        } else {
            stopLingering(ip)
        }
        perform(node.didRelinquish(ip))
    }

    func updateConnectionCounts(_ counts: [IPAddress: Int], at now: Instant) {
        for ip in Array(addresses.lingering.keys) { addresses.lingering[ip]?.connectionCount = counts[ip] }
        advanceLingering(at: now)
    }

    /// Renews the leases, and lets go of what is finished.
    func advanceLingering(at now: Instant) {
        for (ip, lingering) in addresses.lingering {
            let isFinished =
                lingering.connectionCount == 0 && lingering.startedAt.advanced(by: LingeringAddress.minDuration) <= now
            let suppressionTimedOut = lingering.suppressionDeadline.map { $0 <= now } ?? false
            if isFinished || lingering.deadline <= now || suppressionTimedOut {
                stopLingering(ip)
                if suppressionTimedOut { perform(node.didRelinquish(ip)) }
            } else if lingering.renewAt <= now {
                addresses.lingering[ip]?.renewAt = now.advanced(by: LingeringAddress.renewalInterval)
                interfaceManager.claim(AddressBinding(ip: ip, interface: lingering.interface), at: now)
            }
        }
    }

    func stopLingering(_ ip: IPAddress) {
        guard let lingering = addresses.lingering.removeValue(forKey: ip) else { return }
        interfaceManager.release(AddressBinding(ip: ip, interface: lingering.interface))
        handover?.post(.resumeARP(ip))
        switch lingering.connectionCount {
        case .none: break
        case .some(0): logger.info("\(ip): all connections here have finished")
        case .some(let count) where node.isSharing:
            let connections = HumanFormat.count(count, "connection")
            logger.info("\(ip): \(connections) \(count == 1 ? "goes" : "go") on without it")
        case .some(let count):
            logger.notice("\(ip): cut off \(HumanFormat.count(count, "connection")) that didn't finish in time")
        }
        updateDrainMode()
    }

    /// While an address lingers, the web server finishes with its clients.
    func updateDrainMode() {
        let isOutOfService = node.snapshot.isDraining || stopDeadline != nil
        let lingers = addresses.lingering.values.contains { $0.suppressionDeadline == nil }
        setup.drain.set(isOutOfService ? .bounded : lingers ? .unbounded : .off)
    }
}
