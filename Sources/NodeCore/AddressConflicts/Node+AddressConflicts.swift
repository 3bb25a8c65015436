internal import VRRP
public import Wire

/// Machines that are no members and have, or claim, a floating address: see `AddressConflictDetector`.
extension Node {
    /// The floating addresses that a stranger is believed to have, in the order of the configuration.
    public var conflictedAddresses: [IPAddress] {
        conflicts.isEmpty ? [] : addresses.map(\.ip).filter { conflicts[$0] != nil }
    }

    /// Somebody answers for a floating address that this node does not hold (RFC 5227 §2.1.1); `owner` is its MAC
    /// address, for people. If a member is heard to hold it, that is as it should be; else it is a stranger's.
    public mutating func addressProbeAnswered(_ ip: IPAddress, by macAddress: String, at now: Instant) -> [Action] {
        guard !isStopped, let router = routers.first(where: { $0.contains(ip) }) else { return [] }
        guard !router.isHeld, router.vrrp.state != .active else { return [] }
        var actions: [Action] = []
        recordConflict(macAddress, has: ip, at: now, into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }

    /// Somebody else on the link says that it has a floating address which this node holds (RFC 5227 §2.4; for IPv6 a
    /// neighbour advertisement, which RFC 4862 §5.4.4 has no rule for once an address is in use).
    public mutating func addressClaimed(_ ip: IPAddress, by macAddress: String, at now: Instant) -> [Action] {
        guard !isStopped, let router = routers.first(where: { $0.contains(ip) }), router.vrrp.state == .active else {
            return []
        }
        conflicts.receive(
            claimOf: ip, by: macAddress, heldSince: router.history.last?.at,
            delay: .milliseconds(30 * Int(configuration.interval)), at: now)
        return []
    }

    /// Judges the claims whose time has come, and forgets strangers that are not heard any more.
    mutating func handleConflictsDeadline(at now: Instant, into actions: inout [Action]) {
        guard let due = conflicts.nextDeadline, due <= now else { return }
        for address in addresses {
            if conflicts.expireConflict(for: address.ip, at: now) { actions.append(.log(.addressFreed(address))) }
            guard let claim = conflicts.takeDueClaim(to: address.ip, at: now),
                let router = routers.first(where: { $0.contains(address.ip) }), router.vrrp.state == .active
            else { continue }
            switch conflicts.evaluate(
                claim, to: address.ip, lastPeerAdvertisementAt: router.lastPeerAdvertisementAt, at: now)
            {
            case .ignore: continue
            case .defend:
                actions += [.log(.addressDefended(address, macAddress: claim.macAddress)), .announce(address)]
            case .release:
                // `settle` lets go of it: see `isEligible`.
                sendConflictReport(claim.macAddress, has: address.ip, into: &actions)
                recordConflict(claim.macAddress, has: address.ip, at: now, into: &actions)
            }
        }
    }

    private mutating func recordConflict(
        _ macAddress: String, has ip: IPAddress, at now: Instant, into actions: inout [Action]
    ) {
        guard conflicts.recordConflict(macAddress, has: ip, until: now.advanced(by: configuration.conflictTimeout))
        else { return }
        for address in addresses where address.ip == ip {
            actions.append(.log(.addressConflict(address, macAddress: macAddress)))
        }
    }

    // MARK: What the members tell each other

    /// Tells all members, three times, for a datagram may get lost and nobody acknowledges it.
    private mutating func sendConflictReport(_ macAddress: String, has ip: IPAddress, into actions: inout [Action]) {
        let report = AddressConflictReport(ip: ip, macAddress: macAddress).encoded
        for _ in 0..<3 {
            send(report, to: .multicast, into: &actions)
            for address in membershipView.presentAddresses { send(report, to: .address(address), into: &actions) }
        }
    }

    /// A member has met a stranger. This node lets go as well, and asks for itself from now on.
    mutating func receiveConflictReport(_ payload: [UInt8], at now: Instant, into actions: inout [Action]) {
        guard let report = try? AddressConflictReport(decoding: payload) else {
            return ignored.increment("malformed report of a stranger")
        }
        guard routers.contains(where: { $0.contains(report.ip) }) else {
            return ignored.increment("report of a stranger with an address that is not configured here")
        }
        recordConflict(report.macAddress, has: report.ip, at: now, into: &actions)
    }
}
