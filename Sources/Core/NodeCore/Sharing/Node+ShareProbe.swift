internal import Balancing
internal import VRRP
internal import Wire

/// The test whether the network lets this node use a floating address that another node holds.
extension Node {
    /// Tests whether the network lets this node send from a floating address, which some switches block.
    ///
    /// The node sends a probe from that address to its holder, and accepts connections only while the holder responds.
    mutating func sendShareProbeIfDue(at now: Instant, into actions: inout [Action]) {
        guard isSharing, !isStopping, sharing.probe.nextAt <= now, let (address, holder) = shareProbeTarget() else {
            return
        }
        guard sharing.probe.attempts < LoadSharingState.maxProbeAttempts else {
            if !sharing.probe.isBlocked { actions.append(.log(.sharingBlocked(address, isBlocked: true))) }
            (sharing.probe.hasSucceeded, sharing.probe.isBlocked) = (false, true)
            // From now on, send only an occasional probe.
            sharing.probe.attempts = LoadSharingState.maxProbeAttempts - 1
            sharing.probe.nextAt = now.advanced(by: LoadSharingState.blockedReprobeInterval)
            return
        }
        sharing.probe.attempts += 1
        sharing.probe.nextAt = now.advanced(by: LoadSharingState.probeRetryInterval)
        guard let datagram = try? link.seal([MessageKind.shareProbe]) else { return }
        actions.append(.sendFrom(address, datagram, to: holder))
    }

    /// A floating address that another node holds, and that holder's address on the same network. Nil if there is
    /// nothing to probe, or no holder has announced that it shares.
    func shareProbeTarget() -> (IPAddress, SocketAddress)? {
        guard let capability = sharing.capability, capability.weight != nil || capability.hasServices else {
            return nil
        }
        return shareProbeRoute { $0.holder }
    }

    /// A floating address to send from, and the address of the node that `receiver` picks for its router. Prefers IPv4,
    /// as clients do.
    private func shareProbeRoute(to receiver: (FloatingRouter) -> NodeID?) -> (IPAddress, SocketAddress)? {
        var route: (IPAddress, SocketAddress)?
        for router in routers where route?.0.isIPv4 != true {
            guard let node = receiver(router), let announcement = sharing.peers[node]?.announcement,
                announcement.isSharing,
                let port = self.address(of: node)?.port, let address = router.addresses.first?.ip,
                let ip = address.isIPv4 ? announcement.address.ipv4 : announcement.address.ipv6
            else { continue }
            route = (address, SocketAddress(ip: ip, port: port))
        }
        return route
    }

    /// Acknowledges a probe that a peer sent from a floating address.
    mutating func respondToShareProbe(from sender: Session, into actions: inout [Action]) {
        guard let (address, prober) = shareProbeRoute(to: { $0.vrrp.state == .active ? sender.node : nil }),
            let datagram = try? link.seal([MessageKind.shareProbeAck])
        else { return }
        actions.append(.sendFrom(address, datagram, to: prober))
    }

    /// Records that the network lets this node send from a floating address.
    mutating func receiveShareProbeAck(at now: Instant, into actions: inout [Action]) {
        if sharing.probe.isBlocked, let address = floatingAddresses.first?.ip {
            actions.append(.log(.sharingBlocked(address, isBlocked: false)))
        }
        sharing.probe = LoadSharingState.Probe(
            hasSucceeded: true, nextAt: now.advanced(by: LoadSharingState.reprobeInterval))
    }
}
