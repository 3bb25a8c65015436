internal import DHCP
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Settings
internal import Wire

/// Sends and receives the node's DHCP messages. The socket is open only while a reply is expected.
final class DHCPTransport {
    private let driver: NodeDriver
    private let poller: Poller
    private let interfaceManager: InterfaceManager
    private let network: NetworkState
    private let logger: Logger
    private var socket: DHCPSocket?
    /// Requests to send once the socket has been opened. All have the same `chaddr`.
    private var pendingRequests: [OutgoingDHCPMessage] = []
    /// Why the socket couldn't be opened.
    private var problem: String?

    init(
        _ setup: NodeSetup, driver: NodeDriver, poller: Poller, interfaceManager: InterfaceManager,
        network: NetworkState
    ) {
        (self.driver, self.poller) = (driver, poller)
        (self.interfaceManager, self.network) = (interfaceManager, network)
        logger = setup.logger
    }

    /// Updates the node's link after the interfaces have changed. A socket that couldn't be opened may work now.
    func handleNetworkChange(at now: Instant) {
        problem = nil
        updateLeaseLink(at: now)
    }

    /// Tells the node which link to use for DHCP: the configured interface, or else the first suitable one.
    private func updateLeaseLink(at now: Instant) {
        guard driver.configuration.floating.usesDHCP else { return closeSocket() }
        guard problem == nil, let interface = leaseInterface, let ownMAC = interface.mac else {
            let problem = problem ?? "no interface has both a link and an IPv4 address of its own"
            driver.perform(driver.node.setLeaseLink(nil, problem: problem, at: now))
            return
        }
        if let boundIndex = socket?.interface, network.virtualMACs.baseIndex(of: boundIndex) != interface.index {
            closeSocket()
        }
        let networks = DHCPInterfaceSelector.networks(of: interface).map {
            DHCPClient.Network(address: $0.number, prefix: $0.prefix)
        }
        let link = LeaseLink(
            ownHardwareAddress: needsOwnMAC(interface) ? ownMAC.bytes : nil, networks: networks,
            localAddresses: Set(network.interfaces.flatMap(DHCPInterfaceSelector.networks).map(\.number)))
        driver.perform(driver.node.setLeaseLink(link, at: now))
    }

    /// Whether the link passes only frames from the interface's own MAC address.
    private func needsOwnMAC(_ link: Interface) -> Bool { link.medium == .wireless || network.filteredAddress != nil }

    /// Prefers the interfaces in the leased address's subnet, so that a link to a second network doesn't end the lease.
    private var leaseInterface: Interface? {
        let named = driver.configuration.floating.interface
        let all = named == nil ? network.gossipInterfaces : network.interfaces
        let inSubnet = driver.node.leasedAddress.map { ip in all.filter { $0.prefixLength(containing: ip) != nil } }
        return DHCPInterfaceSelector.choose(named: named, among: inSubnet ?? [])
            ?? DHCPInterfaceSelector.choose(named: named, among: all)
    }

    /// Sends a DHCP message, first opening the socket if it is closed or bound to another MAC address or interface.
    func send(_ request: OutgoingDHCPMessage) {
        guard let base = leaseInterface, let mac = MACAddress(bytes: request.hardwareAddress) else { return }
        // A macvlan with this MAC address takes unicast replies away from a VLAN or a bond.
        let virtual = driver.node.leasedAddress.map { network.interface(of: $0, on: base) }
        let interface = virtual.flatMap { $0.mac == mac ? $0 : nil } ?? base
        if let socket, socket.hardwareAddress == mac, socket.interface == interface.index {
            return send(request, on: socket)
        }
        let isOpening = pendingRequests.first?.hardwareAddress == request.hardwareAddress
        if !isOpening { closeSocket() }
        pendingRequests.append(request)
        if !isOpening {
            interfaceManager.updateDHCPSocket(.open(on: interface, as: mac, fromOwnMAC: needsOwnMAC(base)))
        }
    }

    /// Handles the result of opening the DHCP socket, and sends the pending requests.
    func handleSocketOpened(_ result: Result<DHCPSocket, SystemError>, at now: Instant) {
        // Ignore a stale result: the socket has since been closed, or is being reopened for another MAC address.
        guard let first = pendingRequests.first else { return }
        do throws(SystemError) {
            let socket = try result.get()
            guard socket.hardwareAddress.bytes == first.hardwareAddress else { return }
            try poller.add(socket.descriptor, token: WakeSource.dhcp.token)
            for request in pendingRequests { send(request, on: socket) }
            (self.socket, pendingRequests) = (socket, [])
        } catch {
            pendingRequests = []
            problem = "\(error)"
            logger.warning("can't ask a DHCP server for an address: \(error)")
            updateLeaseLink(at: now)
        }
    }

    private func send(_ request: OutgoingDHCPMessage, on socket: DHCPSocket) {
        let error =
            switch request.destination {
            case .broadcast: socket.broadcast(request.message)
            case .server(let server, let hardware, let source):
                socket.send(request.message, from: source, to: server, at: MACAddress(bytes: hardware))
            }
        if let error { logger.debug("\(error)") }
    }

    /// Passes the received DHCP messages to the node.
    func receive() {
        for frame in socket?.drain() ?? [] {
            driver.perform(driver.node.receiveDHCP(frame.message, from: frame.source.bytes, at: MonotonicClock.now()))
        }
    }

    /// Closes the DHCP socket when no reply is expected, because only one node at a time may use the cluster's MAC
    /// address.
    func closeIdleSocket() {
        // Pending requests are sent first, even those that get no reply, such as DHCPDECLINE.
        if socket != nil, !driver.node.isAwaitingDHCP { closeSocket() }
    }

    private func closeSocket() {
        guard socket != nil || !pendingRequests.isEmpty else { return }
        if let descriptor = socket?.descriptor { try? poller.remove(descriptor) }
        (socket, pendingRequests) = (nil, [])
        interfaceManager.updateDHCPSocket(.close)
    }
}
