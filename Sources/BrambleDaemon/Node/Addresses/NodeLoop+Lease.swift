internal import DHCP
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Settings
internal import Wire

/// The way to the DHCP server, open while an answer may come.
struct DHCPSocketState {
    var socket: DHCPSocket?
    /// What is to be sent once there is a socket: one is being opened. All of it comes from one Ethernet address.
    var pendingRequests: [DHCPRequest] = []
    /// Why there is no socket, when one was wanted.
    var problem: String?
}

extension NodeLoop {
    /// Tells the node where it can ask for an address: on the interface that is named, or on the first that is fit.
    func updateLeaseLink(at now: Instant) {
        guard setup.configuration.floating.usesDHCP else { return }
        guard dhcp.problem == nil, let interface = leaseInterface, let own = interface.mac else {
            let problem = dhcp.problem ?? "no interface has both a link and an IPv4 address of its own"
            perform(node.setLeaseLink(nil, problem: problem, at: now))
            return
        }
        if let open = dhcp.socket?.interface, open != interface.index { closeDHCPSocket() }
        let networks = DHCPInterfaceSelector.networks(of: interface).map {
            DHCPClient.Network(address: $0.number, prefix: $0.prefix)
        }
        let link = LeaseLink(
            ownHardwareAddress: interface.medium == .wireless ? own.bytes : nil, networks: networks,
            localAddresses: Set(interfaces.flatMap(DHCPInterfaceSelector.networks).map(\.number)))
        perform(node.setLeaseLink(link, at: now))
    }

    private var leaseInterface: Interface? {
        let named = setup.configuration.floating.interface
        return DHCPInterfaceSelector.choose(named: named, among: named == nil ? gossipInterfaces : interfaces)
    }

    /// Sends a message; has the way opened first, where it is closed or was another client's.
    func sendDHCP(_ request: DHCPRequest) {
        guard let interface = leaseInterface, let mac = MACAddress(bytes: request.hardwareAddress) else { return }
        if let socket = dhcp.socket, socket.hardwareAddress == mac, socket.interface == interface.index {
            return send(request, by: socket)
        }
        let isOpening = dhcp.pendingRequests.first?.hardwareAddress == request.hardwareAddress
        if !isOpening { closeDHCPSocket() }
        dhcp.pendingRequests.append(request)
        if !isOpening { interfaceManager.updateDHCPSocket(.open(on: interface, as: mac)) }
    }

    /// The way is open, or cannot be opened.
    func handleDHCPSocketOpened(_ result: Result<DHCPSocket, SystemError>, at now: Instant) {
        // It was closed again meanwhile, or is wanted for another client, and opened once more.
        guard let first = dhcp.pendingRequests.first else { return }
        do throws(SystemError) {
            let socket = try result.get()
            guard socket.hardwareAddress.bytes == first.hardwareAddress else { return }
            try poller.add(socket.descriptor, token: WakeSource.dhcp.token)
            for request in dhcp.pendingRequests { send(request, by: socket) }
            (dhcp.socket, dhcp.pendingRequests) = (socket, [])
        } catch {
            dhcp.pendingRequests = []
            dhcp.problem = "\(error)"
            logger.warning("can't ask a DHCP server for an address: \(error)")
            updateLeaseLink(at: now)
        }
    }

    private func send(_ request: DHCPRequest, by socket: DHCPSocket) {
        let error =
            switch request.destination {
            case .broadcast: socket.broadcast(request.message)
            case .server(let server, let hardware, let source):
                socket.send(request.message, from: source, to: server, at: MACAddress(bytes: hardware))
            }
        if let error { logger.debug("\(error)") }
    }

    /// Hands the node what has come in.
    func receiveDHCP() {
        for frame in dhcp.socket?.drain() ?? [] {
            perform(node.receiveDHCP(frame.message, from: frame.source.bytes, at: MonotonicClock.now()))
        }
    }

    /// Closes the way when no answer is waited for: the cluster's Ethernet address belongs to one node at a time.
    func closeIdleDHCPSocket() {
        // What waits is sent first, as that an address is declined, to which nobody answers.
        if dhcp.socket != nil, !node.isAwaitingDHCP { closeDHCPSocket() }
    }

    private func closeDHCPSocket() {
        guard dhcp.socket != nil || !dhcp.pendingRequests.isEmpty else { return }
        if let descriptor = dhcp.socket?.descriptor { try? poller.remove(descriptor) }
        (dhcp.socket, dhcp.pendingRequests) = (nil, [])
        interfaceManager.updateDHCPSocket(.close)
    }
}
