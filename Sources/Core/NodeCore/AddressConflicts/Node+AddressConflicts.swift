internal import VRRP
public import Wire

/// Handling of foreign hosts that use or claim a floating address: see `AddressConflictDetector`.
extension Node {
    /// The floating addresses that a foreign host is believed to use, in configuration order.
    public var conflictedAddresses: [IPAddress] {
        conflicts.isEmpty ? [] : floatingAddresses.map(\.ip).filter { conflicts[$0] != nil }
    }

    /// Identifies the cluster's DHCP client to nodes that lack the key: its MAC address, or zeros without DHCP.
    public var leaseTag: [UInt8] { leaseManager?.record.identity.hardwareAddress ?? [0, 0, 0, 0, 0, 0] }

    /// Reports that a host answered a probe for a floating address that this node does not hold (RFC 5227 §2.1.1).
    ///
    /// This is a conflict unless the address has a known holder. `macAddress` is used only in messages.
    public mutating func addressProbeAnswered(_ ip: IPAddress, by macAddress: String, at now: Instant) -> [Action] {
        guard !isStopped, let router = routers.first(where: { $0.contains(ip) }) else { return [] }
        guard !router.isHeld, router.vrrp.state != .active, !ignoresConflicts(at: ip, now) else { return [] }
        var actions: [Action] = []
        recordConflict(for: ip, macAddress: macAddress, at: now, into: &actions)
        if ip == leasedAddress { actions.append(.probeTCP(.conflictingHost(ip))) }
        reconcile(at: now, into: &actions)
        return actions
    }

    /// Declines the leased address once several probes in a row have found no daemon there that may share the lease.
    ///
    /// Nodes that a key change or a firewall separates are still one DHCP client, and would decline each other's lease.
    mutating func conflictingHostProbed(_ ip: IPAddress, _ result: TCPProbeResult?, at now: Instant) -> [Action] {
        guard ip == leasedAddress else { return [] }
        // Nodes gossip from their own addresses. This also reveals versions that send no `leaseTag`.
        let isNodesOwn =
            membershipView.presentAddresses.contains { $0.ip == ip }
            || link.drops.sources(at: now).contains { $0.ip == ip && $0.reason == .otherCluster }
        guard conflicts.confirmForeign(ip, isForeign: isNodesOwn || (result != .answered && result != .accepted))
        else { return [] }
        var actions: [Action] = []
        declineLease(at: now, into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }

    /// Whether a node with a dropped key may have the same lease. It can't know that it is outdated, so this node
    /// holds the address regardless, and its announcements make the other one release it.
    private func ignoresConflicts(at ip: IPAddress, _ now: Instant) -> Bool {
        ip == leasedAddress && link.drops.sources(at: now).contains { $0.reason == .droppedKey }
    }

    /// Reports that another host on the link claims a floating address that this node holds (RFC 5227 §2.4).
    ///
    /// For IPv6 the claim is a neighbour advertisement. It is handled like an IPv4 claim, because RFC 4862 §5.4.4
    /// leaves that case open for an address that is already in use.
    public mutating func addressClaimed(_ ip: IPAddress, by macAddress: String, at now: Instant) -> [Action] {
        guard !isStopped, let router = routers.first(where: { $0.contains(ip) }), router.vrrp.state == .active else {
            return []
        }
        conflicts.queueClaim(
            to: ip, by: macAddress, heldSince: router.history.last?.at,
            delay: .milliseconds(30 * Int(configuration.live.interval)), at: now)
        return []
    }

    /// Evaluates the claims that are due, and expires conflicts whose host has gone silent.
    mutating func handleConflictsDeadline(at now: Instant, into actions: inout [Action]) {
        guard let due = conflicts.nextDeadline, due <= now else { return }
        for address in floatingAddresses {
            if conflicts.expireConflict(for: address.ip, at: now) { actions.append(.log(.addressFreed(address))) }
            guard let claim = conflicts.takeDueClaim(to: address.ip, at: now),
                let router = routers.first(where: { $0.contains(address.ip) }), router.vrrp.state == .active
            else { continue }
            if ignoresConflicts(at: address.ip, now) {
                // The other holder takes periodic announcements for echoes if they closely follow its own.
                actions.append(.announce(address))
                continue
            }
            switch conflicts.evaluate(
                claim, to: address.ip, lastPeerAdvertisementAt: router.lastPeerAdvertisementAt, at: now)
            {
            case .ignore: continue
            case .defend:
                actions += [.log(.addressDefended(address, macAddress: claim.macAddress)), .announce(address)]
            case .release:
                // `reconcile` then releases the address: see `isEligible`.
                sendConflictReport(for: address.ip, macAddress: claim.macAddress, into: &actions)
                recordConflict(for: address.ip, macAddress: claim.macAddress, at: now, into: &actions)
            }
        }
    }

    private mutating func recordConflict(
        for ip: IPAddress, macAddress: String, at now: Instant, into actions: inout [Action]
    ) {
        let expiresAt = now.advanced(by: configuration.conflictTimeout)
        guard conflicts.recordConflict(for: ip, macAddress: macAddress, until: expiresAt) else { return }
        for address in floatingAddresses where address.ip == ip {
            actions.append(.log(.addressConflict(address, macAddress: macAddress)))
        }
    }

    // MARK: Conflict reports between members

    /// Sends a conflict report to all members three times, because it is not acknowledged.
    private mutating func sendConflictReport(for ip: IPAddress, macAddress: String, into actions: inout [Action]) {
        let report = AddressConflictReport(ip: ip, macAddress: macAddress).encoded
        for _ in 0..<3 {
            send(report, to: .multicast, into: &actions)
            for address in membershipView.presentAddresses { send(report, to: .address(address), into: &actions) }
        }
    }

    /// Records the conflict that a member reports.
    ///
    /// While the conflict is recorded, this node may not hold the address (see `isEligible`) and the daemon probes it.
    mutating func receiveConflictReport(_ payload: [UInt8], at now: Instant, into actions: inout [Action]) {
        guard let report = try? AddressConflictReport(decoding: payload) else {
            return ignored.increment("malformed report of a stranger")
        }
        guard let router = routers.first(where: { $0.contains(report.ip) }) else {
            return ignored.increment("report of a stranger with an address that is not configured here")
        }
        // The other Active node doesn't receive this one's advertisements, and reports this node as the foreign host.
        guard !router.isSplitBrain else { return ignored.increment("report of a stranger from a second holder") }
        recordConflict(for: report.ip, macAddress: report.macAddress, at: now, into: &actions)
    }
}
