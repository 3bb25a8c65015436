internal import VRRP
public import Wire

/// Machines that are no members and have, or claim, a floating address: see `Strangers`.
extension Node {
    /// The floating addresses that a stranger is believed to have, in the order of the configuration.
    public var conflictedAddresses: [IPAddress] {
        strangers.isEmpty ? [] : addresses.map(\.ip).filter { strangers[$0] != nil }
    }

    /// Somebody answers for a floating address that this node does not hold (RFC 5227 §2.1.1); `owner` is its MAC
    /// address, for people. If a member is heard to hold it, that is as it should be; else it is a stranger's.
    public mutating func addressAnswered(_ ip: IPAddress, by owner: String, at now: Instant) -> [Action] {
        guard !isStopped, let router = routers.first(where: { $0.holds(ip) }) else { return [] }
        guard !router.isHeld, router.router.state != .active else { return [] }
        var actions: [Action] = []
        believe(owner, has: ip, at: now, into: &actions)
        settle(at: now, into: &actions)
        return actions
    }

    /// Somebody else on the link says that it has a floating address which this node holds (RFC 5227 §2.4; for IPv6 a
    /// neighbour advertisement, which RFC 4862 §5.4.4 has no rule for once an address is in use).
    public mutating func addressClaimed(_ ip: IPAddress, by owner: String, at now: Instant) -> [Action] {
        guard !isStopped, let router = routers.first(where: { $0.holds(ip) }), router.router.state == .active else {
            return []
        }
        strangers.hear(
            claimOf: ip, by: owner, heldSince: router.history.last?.at,
            intervals: .milliseconds(30 * Int(configuration.interval)), at: now)
        return []
    }

    /// Judges the claims whose time has come, and forgets strangers that are not heard any more.
    mutating func strangersDeadline(at now: Instant, into actions: inout [Action]) {
        guard let due = strangers.nextDeadline, due <= now else { return }
        for address in addresses {
            if strangers.areGone(from: address.ip, at: now) { actions.append(.tell(.addressFreed(address))) }
            guard let claim = strangers.takeDueClaim(to: address.ip, at: now),
                let router = routers.first(where: { $0.holds(address.ip) }), router.router.state == .active
            else { continue }
            switch strangers.judge(claim, to: address.ip, rivalHeardAt: router.rivalHeardAt, at: now) {
            case .members: continue
            case .defended:
                actions += [.tell(.addressDefended(address, owner: claim.owner)), .announce(address)]
            case .lost:
                // `settle` lets go of it: see `mayRun`.
                report(claim.owner, has: address.ip, into: &actions)
                believe(claim.owner, has: address.ip, at: now, into: &actions)
            }
        }
    }

    private mutating func believe(_ owner: String, has ip: IPAddress, at now: Instant, into actions: inout [Action]) {
        guard strangers.believe(owner, has: ip, until: now.advanced(by: configuration.conflictMemory)) else { return }
        for address in addresses where address.ip == ip {
            actions.append(.tell(.addressConflict(address, owner: owner)))
        }
    }

    // MARK: What the members tell each other

    /// Tells all members, three times, for a datagram may get lost and nobody acknowledges it.
    private mutating func report(_ owner: String, has ip: IPAddress, into actions: inout [Action]) {
        let report = StrangerReport(ip: ip, owner: owner).encoded
        for _ in 0..<3 {
            send(report, to: .group, into: &actions)
            for address in company.presentAddresses { send(report, to: .address(address), into: &actions) }
        }
    }

    /// A member has met a stranger. This node lets go as well, and asks for itself from now on.
    mutating func receiveStrangerReport(_ payload: [UInt8], at now: Instant, into actions: inout [Action]) {
        guard let report = try? StrangerReport(decoding: payload) else {
            return ignored.count("malformed report of a stranger")
        }
        guard routers.contains(where: { $0.holds(report.ip) }) else {
            return ignored.count("report of a stranger with an address that is not configured here")
        }
        believe(report.owner, has: report.ip, at: now, into: &actions)
    }
}
