internal import Alerting
internal import ControlAPI
internal import DHCP
internal import LinuxPlatform
internal import NodeCore
internal import Settings
internal import Wire

/// Checks whether a DHCP server would lease a floating address to the cluster.
enum LeaseCheck {
    /// The result of the DHCP probe.
    enum Outcome: Hashable, Sendable {
        /// The daemon already has a lease for this address.
        case leased(String)
        /// A server offers this address.
        case offered(UInt32, by: UInt32)
        /// An offer arrived but can't be used.
        case unusableOffer(DHCPLease.OfferError)
        /// No server responded on this interface.
        case noResponse(on: String)
        /// No interface is suitable for the probe.
        case noInterface
        /// The configured interface doesn't exist. `available` describes those that do.
        case interfaceNotFound(String, available: String)
        /// A system call failed, for example for lack of permission.
        case systemError(String)
    }

    /// How long to wait for an offer. Servers first probe whether the address is free, for up to 3 s.
    static let timeout = Duration.seconds(4)
    private static let unaffected = "each node serves the site at its own address"

    /// The finding for a probe's outcome. `configured` lists the static floating addresses, if any.
    static func finding(_ outcome: Outcome, staticAddresses configured: [IPAddress] = []) -> Finding {
        let subject = "floating address"
        let context = configured.isEmpty ? "none is set" : "one more should come from a DHCP server"
        switch outcome {
        case .leased(let address):
            let reason = configured.isEmpty ? "because none is set" : "besides the ones that you set"
            return .good(subject, "\(address) from a DHCP server, \(reason)")
        case .offered(let address, let server):
            return .good(subject, "\(context); the DHCP server \(IPAddress.v4(server)) offers \(IPAddress.v4(address))")
        case .unusableOffer(let offerError):
            return .problem(
                subject, "\(context); \(offerError)", unaffected: unaffected,
                advice: "Set a free address of your network with `bramble config set floating.addresses ADDRESS`.")
        case .noResponse(let name):
            return .warning(
                subject, "\(context); no DHCP server answers on \(name)", unaffected: unaffected,
                advice: "\(LeaseAdvice.checkServer), \(LeaseAdvice.useStaticAddress)")
        case .noInterface:
            return .warning(
                subject, "\(context); no interface has both a link and an IPv4 address to ask a DHCP server from",
                unaffected: "the node asks as soon as one has both",
                advice: "Plug in the network cable, or join a Wi-Fi network.")
        case .interfaceNotFound(let name, let available):
            return .problem(
                subject, "\(context); there is no interface named \(name) to ask on; \(available)",
                unaffected: unaffected,
                advice: "Correct the name in [floating] interface. `ip -brief link` lists the interfaces.")
        case .systemError(let error):
            return .warning(
                subject, "\(context); this check can't ask a DHCP server: \(error)",
                unaffected: "the daemon, if it has the permission", advice: "Run this check with sudo.")
        }
    }

    /// The problem that the daemon has with its leased address, if any.
    static func obstacle(in report: StatusReport) -> Finding? {
        if let lease = report.lease, lease.state != .leased,
            let old = report.floating.first(where: { $0.address == lease.address && !$0.isHeld })
        {
            return .problem(
                "floating address",
                "\(old.address) no longer fits this network, and no DHCP server has given a new one yet",
                unaffected: unaffected, advice: "\(LeaseAdvice.checkServer), \(LeaseAdvice.useStaticAddress)")
        }
        let codes: [Condition.Code] = [.addressConflict, .addressUnusable, .addressDown]
        let found = report.problemList.first { codes.contains($0.code) && $0.subject == report.lease?.address }
        return found.map { Finding(severity: .problem, subject: "floating address", message: $0.details) }
    }

    /// Broadcasts a DHCPDISCOVER with the cluster's identity, without taking a lease.
    static func probe(_ configuration: Configuration, _ key: ClusterKey, among interfaces: [Interface]) -> Outcome {
        if let name = configuration.floating.interface, !interfaces.contains(where: { $0.name == name }) {
            return .interfaceNotFound(name, available: InterfaceSelector.describeAvailable(interfaces))
        }
        guard let interface = DHCPInterfaceSelector.choose(named: configuration.floating.interface, among: interfaces),
            let interfaceMAC = interface.mac
        else { return .noInterface }
        let identity =
            NodeFiles(directory: configuration.node.dataDirectory).loadLease()?.identity ?? LANIdentity(of: key)
        let constraints = DHCPClient.AddressConstraints(
            networks: DHCPInterfaceSelector.networks(of: interface).map {
                .init(address: $0.number, prefix: $0.prefix)
            },
            nodeAddresses: Set(interfaces.flatMap(DHCPInterfaceSelector.networks).map(\.number)))
        let isWireless = interface.medium == .wireless
        func discover(as mac: MACAddress) -> Outcome? {
            let client = DHCPClient(
                .init(
                    clientIdentifier: identity.clientIdentifier, hardwareAddress: mac.bytes,
                    wantsBroadcast: true, hostName: "bramble"), constraints: constraints,
                random: SeededGenerator(seed: .random(in: .min ... .max)))
            do throws(SystemError) {
                // A frame from the cluster's MAC address would divert the holder's traffic.
                return try waitForOffer(client, DHCPSocket(on: interface, hardwareAddress: mac, fromOwnMAC: true))
            } catch {
                return .systemError("\(error)")
            }
        }
        // The daemon's order. DHCP snooping drops any `chaddr` but the frame's source, so a cable tries that too.
        let clusterMAC = MACAddress(bytes: identity.hardwareAddress) ?? interfaceMAC
        if !isWireless, let outcome = discover(as: clusterMAC) { return outcome }
        let outcome = discover(as: interfaceMAC) ?? .noResponse(on: interface.name)
        guard isWireless, case .unusableOffer = outcome else { return outcome }
        return discover(as: clusterMAC) ?? outcome
    }

    /// Waits for an offer, and returns nil on timeout. The DHCPREQUEST that would follow is not sent.
    private static func waitForOffer(_ client: DHCPClient, _ socket: DHCPSocket) throws(SystemError) -> Outcome? {
        var client = client
        let startTime = MonotonicClock.now()
        let poller = try Poller()
        try poller.add(socket.descriptor, token: .init(0))
        for case .send(let message, _) in client.start(remembered: nil, at: startTime) { _ = socket.broadcast(message) }
        while startTime.duration(to: MonotonicClock.now()) < timeout {
            _ = try poller.wait(until: startTime.advanced(by: timeout))
            for frame in socket.drain() {
                for action in client.receive(frame.message, from: frame.source.bytes, at: MonotonicClock.now()) {
                    if case .unusable(let offerError) = action { return .unusableOffer(offerError) }
                }
                if let offer = client.offer { return .offered(offer.address, by: offer.server) }
            }
        }
        return nil
    }
}
