public import Balancing
internal import Membership
internal import VRRP
public import Wire

/// All nodes answer for the floating addresses, though one holds them (`SharePlan`).
extension Node {
    // MARK: What the shell tells

    /// This is what the node can do for the addresses now; nil if nothing.
    public mutating func setSharePart(_ part: SharePart?, at now: Instant) -> [Action] {
        guard !isStopped, part != sharing.part else { return [] }
        // Another network may allow what this one refuses, and the other way round.
        if part?.place.network != sharing.part?.place.network { sharing.trial = Sharing.Trial() }
        sharing.part = part
        return settled(at: now)
    }

    /// By this plan the node takes packets to the addresses now; nil if it can't.
    public mutating func shared(_ plan: SharePlan?, at now: Instant) -> [Action] {
        guard !isStopped else { return [] }
        sharing.inForce = plan
        return settled(at: now)
    }

    /// Whether connections to the addresses are under way here: then a node that is to stop stays a member until they aren't.
    public mutating func setFinishing(_ isFinishing: Bool, at now: Instant) -> [Action] {
        guard !isStopped else { return [] }
        sharing.isFinishing = isFinishing
        return settled(at: now)
    }

    /// Whether this node goes on with its connections when another one holds the floating address.
    public var isSharing: Bool { sharing.inForce != nil && sharing.plan != nil }

    /// Where the gossip of another member comes from.
    public func address(of node: NodeID) -> SocketAddress? { company.present.first { $0.node == node }?.address }

    /// The node that was last heard to hold a floating address.
    public func holder(of ip: IPAddress) -> NodeID? {
        routers.first { $0.addresses.contains { $0.ip == ip } }?.holder
    }

    /// How it stands with that.
    var shareStatus: ShareStatus? {
        guard sharing.part != nil else { return nil }
        let busy = sharing.others.filter { $0.value.note.isBusy }.map(\.key)
        let holders = isHolder ? [] : routers.compactMap(\.holder).map { sharing.others[$0]?.note }
        return ShareStatus(
            plan: isSharing ? sharing.plan : nil, isRefused: sharing.trial.isRefused && !isHolder,
            differs: holders.contains { $0 != nil && $0?.scope != sharing.part?.scope },
            isKeptByHolders: !holders.isEmpty && holders.allSatisfy { $0?.spreads != true }, busy: Set(busy))
    }

    private mutating func settled(at now: Instant) -> [Action] {
        var actions: [Action] = []
        settle(at: now, into: &actions)
        return actions
    }

    // MARK: What follows

    private var isHolder: Bool { routers.contains { $0.router.state == .active } }

    /// How long a holder waits for the next word of each other node: four of them may get lost.
    private var sharePatience: Duration? {
        guard isHolder else { return nil }
        return max(Sharing.pulse, routers.first?.interval ?? .zero) * 4
    }

    /// Whether this node may get new connections.
    private var takesConnections: Bool { health.isServing && siteAccess == .open && !isDraining && !isStopping }

    mutating func settleSharing(at now: Instant, into actions: inout [Action]) {
        guard configuration.mode == .sealed, sharing.part != nil || sharing.plan != nil else { return }
        let plan = sharePlan(at: now)
        if plan != sharing.plan {
            sharing.plan = plan
            if plan == nil { sharing.inForce = nil }
            actions.append(.share(plan))
        }
        tellShare(at: now, into: &actions)
        tryToShare(at: now, into: &actions)
    }

    /// Who answers for the addresses, as far as this node knows; nil if nobody but their holder does.
    private mutating func sharePlan(at now: Instant) -> SharePlan? {
        sharing.planAt = nil
        guard let part = sharing.part, !routers.isEmpty else { return nil }
        // When a node is left alone, the others may be back in a moment.
        guard company.isPresent || part.hasServices || sharing.plan != nil else { return nil }
        // Where nobody shares, there is nothing to pass on.
        let others = company.present.compactMap { sharing.others[$0.node]?.note }
        guard part.weight != nil || part.hasServices || others.contains(where: \.isSharing) else { return nil }
        let own = takesConnections ? part.weight ?? 1 : 0
        var members = [
            SharePlan.Member(node: session.node, weight: own, place: part.place, services: part.services)
        ]
        let present = Set(company.presentMembers.map(\.id))
        var there = (sharing.plan?.members ?? []).filter { !$0.isLost && present.contains($0.node) }.map(\.node)
        // If each node wanted to be known first, none would begin.
        if isHolder { there.append(session.node) }
        for member in company.presentMembers {
            let (hasPlace, until) = sharing.hasPlace(member.id, besides: there, at: now)
            sharing.planAt = [sharing.planAt, until].compactMap { $0 }.min()
            guard hasPlace, let other = sharing.others[member.id] else { continue }
            var weight: UInt8 = 0
            if part.weight != nil, member.state == .alive, other.note.scope == part.scope {
                let found = sharing.weight(of: other, patience: sharePatience, at: now)
                weight = found.weight
                sharing.planAt = [sharing.planAt, found.until].compactMap { $0 }.min()
            }
            members.append(
                SharePlan.Member(
                    node: member.id, weight: weight, place: other.note.place, services: other.note.services))
        }
        return SharePlan(of: session.node, members: members + lostMembers(besides: members, at: now))
    }

    /// Nodes whose daemon has just died and which had a service that no other node has: the service may be there still, and the daemon is
    /// back in a moment.
    private mutating func lostMembers(besides members: [SharePlan.Member], at now: Instant) -> [SharePlan.Member] {
        let there = Set(members.flatMap(\.services))
        return membership.members.compactMap { member in
            let end = member.since.advanced(by: Sharing.grace)
            guard member.state == .dead, now < end, let note = sharing.others[member.id]?.note else { return nil }
            // A service that moved to another node doesn't come back here.
            let kept = sharing.plan?.members.first { $0.node == member.id }?.services ?? []
            let services = kept.filter { !there.contains($0) }
            guard !services.isEmpty else { return nil }
            sharing.planAt = min(sharing.planAt ?? end, end)
            var lost = SharePlan.Member(node: member.id, weight: 0, place: note.place, services: services)
            lost.isLost = true
            return lost
        }
    }

    /// Tells the others what this node does, at once if that is news.
    private mutating func tellShare(at now: Instant, into actions: inout [Action]) {
        guard let part = sharing.part ?? sharing.told.map({ SharePart(place: $0.place, weight: nil) }) else { return }
        let isProven = sharing.trial.isPassed || routers.allSatisfy { $0.router.state == .active }
        var note = ShareNote(
            isSharing: isSharing, weight: isSharing && isProven && takesConnections ? part.weight ?? 0 : 0,
            place: part.place, services: isSharing ? part.services : [])
        (note.isBusy, note.spreads, note.scope) = (part.isBusy, part.weight != nil, part.scope)
        let own = session.node
        note.known = Set((sharing.inForce?.members ?? []).filter { $0.node != own }.map { ShareNote.mark(of: $0.node) })
        let present = Set(company.present.map(\.node))
        guard !present.isEmpty, note != sharing.told || !present.isSubset(of: sharing.toldTo) || sharing.tellAt <= now
        else { return }
        (sharing.told, sharing.toldTo) = (note, present)
        sharing.tellAt = now.advanced(by: Sharing.interval)
        send(
            [MessageKind.share] + note.message, to: company.presentAddresses.map(Destination.address), into: &actions)
    }

    /// Shows a holder that has just been heard that this node is there: it leads connections here. One of an earlier version, which
    /// has said nothing of this, doesn't.
    mutating func tellHolder(_ holder: NodeID, at now: Instant, into actions: inout [Action]) {
        guard isSharing, let note = sharing.told, note.weight > 0, sharing.others[holder] != nil,
            sharing.toldHolders[holder].map({ $0.advanced(by: Sharing.pulse) <= now }) ?? true,
            let address = address(of: holder)
        else { return }
        sharing.toldHolders[holder] = now
        send([MessageKind.share] + note.message, to: .address(address), into: &actions)
    }

    mutating func receiveShare(_ payload: [UInt8], sender: Session, at now: Instant) {
        guard let note = try? ShareNote.decode(payload.dropFirst()) else {
            return ignored.count("malformed word of a node's part in the floating address")
        }
        sharing.heard(note, from: sender.node, patience: sharePatience, at: now)
    }

    // MARK: Whether the network allows it

    /// Some switches let a machine send from its own address alone. So the node sends something from a floating address to its
    /// holder, and takes connections only while the holder answers.
    private mutating func tryToShare(at now: Instant, into actions: inout [Action]) {
        guard isSharing, !isStopping, sharing.trial.next <= now, let (address, holder) = shareTrial() else {
            return
        }
        guard sharing.trial.tries < Sharing.mostTries else {
            if !sharing.trial.isRefused { actions.append(.tell(.share(address, isRefused: true))) }
            (sharing.trial.isPassed, sharing.trial.isRefused) = (false, true)
            // From now on once in a while.
            sharing.trial.tries = Sharing.mostTries - 1
            sharing.trial.next = now.advanced(by: Sharing.refusalMemory)
            return
        }
        sharing.trial.tries += 1
        sharing.trial.next = now.advanced(by: Sharing.trialPause)
        guard let datagram = try? link.seal([MessageKind.shareTrial]) else { return }
        actions.append(.sendFrom(address, datagram, to: holder))
    }

    /// A floating address that another node holds, and where that one is in the same network. Nil if there is nothing to try. One that
    /// knows nothing of this has said nothing of it.
    private func shareTrial() -> (IPAddress, SocketAddress)? {
        guard let part = sharing.part, part.weight != nil || part.hasServices else { return nil }
        return trialWay { $0.holder }
    }

    /// A floating address to send from, and where the node is that `receiver` names for its router. IPv4 comes first, as for visitors.
    private func trialWay(to receiver: (FloatingRouter) -> NodeID?) -> (IPAddress, SocketAddress)? {
        var way: (IPAddress, SocketAddress)?
        for router in routers where way?.0.isIPv4 != true {
            guard let node = receiver(router), let note = sharing.others[node]?.note, note.isSharing,
                let port = self.address(of: node)?.port, let address = router.addresses.first?.ip,
                let ip = address.isIPv4 ? note.place.ipv4 : note.place.ipv6
            else { continue }
            way = (address, SocketAddress(ip: ip, port: port))
        }
        return way
    }

    /// Another node has sent this from a floating address, and it has arrived.
    mutating func answerShareTrial(of sender: Session, into actions: inout [Action]) {
        guard let (address, asker) = trialWay(to: { $0.router.state == .active ? sender.node : nil }),
            let datagram = try? link.seal([MessageKind.shareHeard])
        else { return }
        actions.append(.sendFrom(address, datagram, to: asker))
    }

    mutating func shareTrialPassed(at now: Instant, into actions: inout [Action]) {
        if sharing.trial.isRefused, let address = addresses.first?.ip {
            actions.append(.tell(.share(address, isRefused: false)))
        }
        sharing.trial = Sharing.Trial(isPassed: true, next: now.advanced(by: Sharing.trust))
    }

    /// When something is to be done about all this.
    var shareNextDeadline: Instant? {
        guard sharing.part != nil else { return nil }
        var next = company.isPresent && sharing.told != nil ? sharing.tellAt : nil
        func consider(_ instant: Instant?) { if let instant { next = min(next ?? instant, instant) } }
        consider(sharing.planAt)
        if isSharing, !isStopping, shareTrial() != nil { consider(sharing.trial.next) }
        return next
    }
}

extension SharePlace {
    /// What tells one network from another; the IPv6 address of an interface comes later than the other one.
    fileprivate var network: IPAddress? { ipv4 ?? ipv6 }
}
