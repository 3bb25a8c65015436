internal import Balancing
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Wire

/// Sends and receives the node's gossip datagrams.
final class GossipTransport {
    private let driver: NodeDriver
    private let gossip: GossipSocket
    private let network: NetworkState
    private let sharing: LoadSharing
    private let logger: Logger
    private var duplicateFilter = DuplicateFilter()

    init(_ setup: NodeSetup, driver: NodeDriver, gossip: GossipSocket, network: NetworkState, sharing: LoadSharing) {
        (self.driver, self.gossip) = (driver, gossip)
        (self.network, self.sharing) = (network, sharing)
        logger = setup.logger
    }

    var duplicateCount: UInt64 { duplicateFilter.duplicateCount }

    /// Passes the received gossip datagrams to the node.
    func receive(ipv4: Bool = true, ipv6: Bool = true) {
        for datagram in gossip.receive(ipv4: ipv4, ipv6: ipv6) where !duplicateFilter.checkForDuplicate(datagram) {
            driver.perform(driver.node.receive(datagram.bytes, from: sender(of: datagram), at: MonotonicClock.now()))
        }
    }

    /// Sends a gossip datagram. Errors are only traced, because networks come and go and messages are repeated.
    func send(_ bytes: [UInt8], to destination: Destination) {
        switch destination {
        case .address(let address):
            if let error = gossip.send(bytes, to: preferringCable(address)) { logger.trace("\(error)") }
        case .multicast:
            for error in gossip.multicast(bytes) { logger.trace("\(error)") }
        case .broadcast:
            for error in gossip.broadcast(bytes) { logger.trace("\(error)") }
        }
    }

    /// Moves a link-local destination from Wi-Fi to a cable in the same LAN. Route metrics don't apply to it, so peers
    /// that met over Wi-Fi would stay there.
    private func preferringCable(_ address: SocketAddress) -> SocketAddress {
        guard address.ip.isLinkLocal, let link = network.interfaces.first(where: { $0.index == address.interface }),
            let cable = link.wiredAlternative(in: network.gossipInterfaces), cable.sourceAddress(ipv4: false) != nil
        else { return address }
        return SocketAddress(ip: address.ip, port: address.port, interface: cable.index)
    }

    /// Sends a datagram from a floating address, for load sharing.
    func send(_ bytes: [UInt8], from origin: IPAddress, to destination: SocketAddress) {
        var destination = destination
        if destination.ip.isLinkLocal, let link = network.interfaces.first(where: { $0.name == sharing.interfaceName })
        {
            destination = SocketAddress(ip: destination.ip, port: destination.port, interface: link.index)
        }
        if let error = gossip.send(bytes, to: destination, from: origin) { logger.debug("\(error)") }
    }

    /// Returns a datagram's real sender. The packet filter marks datagrams whose source is an address that this node
    /// holds itself; they come from another node, which their header identifies.
    private func sender(of datagram: GossipSocket.Datagram) -> SocketAddress {
        guard datagram.source.port == ShareRules.probeSourcePort,
            sharing.plan?.members.contains(where: { [$0.address.ipv4, $0.address.ipv6].contains(datagram.source.ip) })
                == true,
            let id = SealedLink.claimedSender(of: datagram.bytes), let address = driver.node.address(of: id)
        else { return datagram.source }
        return address
    }
}
