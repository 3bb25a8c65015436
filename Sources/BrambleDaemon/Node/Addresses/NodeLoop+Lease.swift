internal import DHCP
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Settings
internal import Wire

/// The state of the DHCP socket, which is open only while a reply is expected.
struct DHCPSocketState {
    var socket: DHCPSocket?
    /// Requests to send once the socket has been opened. All have the same source MAC address.
    var pendingRequests: [DHCPRequest] = []
    /// Why the socket couldn't be opened.
    var problem: String?
}

extension NodeLoop {
    /// Tells the node which link to use for DHCP: the configured interface, or else the first suitable one.
    func updateLeaseLink(at now: Instant) {
        guard setup.configuration.floating.usesDHCP else { return }
        guard dhcp.problem == nil, let interface = leaseInterface, let own = interface.mac else {
            let problem = dhcp.problem ?? "no interface has both a link and an IPv4 address of its own"
            driver.perform(driver.node.setLeaseLink(nil, problem: problem, at: now))
            return
        }
        if let open = dhcp.socket?.interface, open != interface.index { closeDHCPSocket() }
        let networks = DHCPInterfaceSelector.networks(of: interface).map {
            DHCPClient.Network(address: $0.number, prefix: $0.prefix)
        }
        let link = LeaseLink(
            ownHardwareAddress: interface.medium == .wireless ? own.bytes : nil, networks: networks,
            localAddresses: Set(network.interfaces.flatMap(DHCPInterfaceSelector.networks).map(\.number)))
        driver.perform(driver.node.setLeaseLink(link, at: now))
    }

    private var leaseInterface: Interface? {
        let named = setup.configuration.floating.interface
        return DHCPInterfaceSelector.choose(
            named: named, among: named == nil ? network.gossipInterfaces : network.interfaces)
    }

    /// Sends a DHCP message, first opening the socket if it is closed or bound to another MAC address or interface.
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

    /// Handles the result of opening the DHCP socket, and sends the pending requests.
    func handleDHCPSocketOpened(_ result: Result<DHCPSocket, SystemError>, at now: Instant) {
        // Ignore a stale result: the socket has since been closed, or is being reopened for another MAC address.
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

    /// Passes the received DHCP messages to the node.
    func receiveDHCP() {
        for frame in dhcp.socket?.drain() ?? [] {
            driver.perform(driver.node.receiveDHCP(frame.message, from: frame.source.bytes, at: MonotonicClock.now()))
        }
    }

    /// Closes the DHCP socket when no reply is expected, because only one node at a time may use the cluster's MAC
    /// address.
    func closeIdleDHCPSocket() {
        // Pending requests are sent first, even those that get no reply, such as DHCPDECLINE.
        if dhcp.socket != nil, !driver.node.isAwaitingDHCP { closeDHCPSocket() }
    }

    private func closeDHCPSocket() {
        guard dhcp.socket != nil || !dhcp.pendingRequests.isEmpty else { return }
        if let descriptor = dhcp.socket?.descriptor { try? poller.remove(descriptor) }
        (dhcp.socket, dhcp.pendingRequests) = (nil, [])
        interfaceManager.updateDHCPSocket(.close)
    }
}
