internal import DHCP
internal import Membership
internal import VRRP
public import Wire

extension Node {
    // MARK: What happens

    /// Where this node can ask for an address; or nil, and why it cannot.
    public mutating func setLeaseLink(_ link: LeaseLink?, problem: String = "", at now: Instant) -> [Action] {
        guard !isStopped, leaseManager != nil, leaseManager?.link != link || leaseManager?.linkProblem != problem else {
            return []
        }
        leaseManager?.link = link
        leaseManager?.linkProblem = problem
        // What was asked on another link is not answered any more; on one that has just come up it is asked at once.
        leaseManager?.client = nil
        var actions: [Action] = []
        reconcile(at: now, into: &actions)
        return actions
    }

    /// A DHCP message came in, in a frame from this Ethernet address.
    public mutating func receiveDHCP(_ message: [UInt8], from hardware: [UInt8], at now: Instant) -> [Action] {
        guard !isStopped, var client = leaseManager?.client else { return [] }
        let clientActions = client.receive(message, from: hardware, at: now)
        leaseManager?.client = client
        var actions: [Action] = []
        perform(clientActions, at: now, into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }

    /// Whether an answer of a DHCP server may come.
    public var isAwaitingDHCP: Bool { leaseManager?.client?.isAwaitingReply ?? false }

    /// The floating addresses now: those of the configuration, and the one that the cluster has been given.
    public var floatingAddresses: [FloatingAddress] { addresses }

    mutating func receiveLease(
        _ payload: [UInt8], from source: SocketAddress, sender: Session, at now: Instant, into actions: inout [Action]
    ) {
        guard let leaseManager else { return ignored.increment("a lease, and this node has its addresses configured") }
        guard var message = try? LeaseMessage(decoding: payload, at: now) else {
            return ignored.increment("malformed lease")
        }
        if let lease = message.record.lease, lease.expiresAt <= now { message.record.isLive = false }
        if let search = message.search {
            self.leaseManager?.peerSearch = LeaseManager.PeerSearch(
                node: sender.node, search: search, expiresAt: now.advanced(by: LeaseManager.peerSearchTimeout))
        } else if leaseManager.peerSearch?.node == sender.node {
            self.leaseManager?.peerSearch = nil
        }
        if message.record.supersedes(leaseManager.record) {
            applyLeaseRecord(message.record, into: &actions)
        } else if leaseManager.record.supersedes(message.record) {
            // A memory from before: its number must not win once this word has become a memory, too.
            if message.record.version >= leaseManager.record.version {
                self.leaseManager?.record.version = message.record.version + 1
            }
            sendLease(to: [source], at: now, into: &actions)
        }
    }

    /// A member has come: it is told what is known.
    mutating func sendLeaseToNewMember(_ member: Member, at now: Instant, into actions: inout [Action]) {
        guard leaseManager != nil, let address = member.address else { return }
        sendLease(to: [address], at: now, into: &actions)
    }

    /// This node is of another cluster from now on, whose address it will hear of. What it had by itself it lets go.
    mutating func resetLease(for key: ClusterKey, at now: Instant, into actions: inout [Action]) {
        guard let before = leaseManager else { return }
        if let address = before.installedAddress { removeLeasedRouter(address, at: now, into: &actions) }
        var manager = LeaseManager(
            virtualRouterID: before.virtualRouterID, stored: nil, key: key, random: before.random)
        (manager.link, manager.linkProblem) = (before.link, before.linkProblem)
        leaseManager = manager
    }

    mutating func handleLeaseDeadline(at now: Instant, into actions: inout [Action]) {
        guard leaseManager != nil else { return }
        if var client = leaseManager?.client, let due = client.nextDeadline, due <= now {
            let clientActions = client.deadlineReached(at: now)
            leaseManager?.client = client
            perform(clientActions, at: now, into: &actions)
        }
        if let lease = leaseManager?.record.liveLease, lease.expiresAt <= now { expireLease(lease, into: &actions) }
        if let until = leaseManager?.peerSearch?.expiresAt, until <= now { leaseManager?.peerSearch = nil }
        if let due = leaseManager?.resendAt, due <= now, leaseManager?.client != nil {
            sendLeaseToAll(at: now, into: &actions)
        }
    }

    // MARK: Conclusions

    /// Draws the conclusions: whether the address floats, and whether this node speaks with the server.
    mutating func reconcileLease(at now: Instant, into actions: inout [Action]) {
        guard leaseManager != nil else { return }
        declineIfInConflict(at: now, into: &actions)
        reconcileLeasedRouter(at: now, into: &actions)
        guard let lease = leaseManager?.record.liveLease else { return reconcileLeaseSearch(at: now, into: &actions) }
        leaseManager?.searchAt = nil
        guard isActive(for: .v4(lease.address)), let link = leaseManager?.link else {
            leaseManager?.client = nil
            return
        }
        guard leaseManager?.client?.lease != lease,
            var client = leaseManager?.makeClient(on: link, members: membershipView.presentAddresses)
        else { return }
        client.resume(lease, at: now)
        leaseManager?.client = client
        leaseManager?.resendAt = now.advanced(by: LeaseManager.resendInterval)
    }

    /// Takes up a virtual router for the leased address, and puts down that of another one.
    private mutating func reconcileLeasedRouter(at now: Instant, into actions: inout [Action]) {
        let leased = leaseManager?.address
        if let before = leaseManager?.installedAddress, before != leased {
            removeLeasedRouter(before, at: now, into: &actions)
        }
        if let leased { addLeasedRouter(leased, into: &actions) }
    }

    /// The shell has to ask the network for strangers first: until it says that it has, the address is left alone.
    private mutating func addLeasedRouter(_ address: FloatingAddress, into actions: inout [Action]) {
        guard leaseManager?.installedAddress != address else { return }
        leaseManager?.installedAddress = address
        for var router in FloatingRouter.routers(of: [address], configuration: configuration, node: session.node) {
            _ = router.setFault(.starting, for: address.ip)
            routers.append(router)
        }
        actions.append(.setFloatingAddresses(addresses))
    }

    private mutating func removeLeasedRouter(_ address: FloatingAddress, at now: Instant, into actions: inout [Action])
    {
        if let index = routers.firstIndex(where: { $0.contains(address.ip) }) {
            perform(routers[index].vrrp.shutdown(reason: .leaseEnded, at: now), of: index, at: now, into: &actions)
            routers.remove(at: index)
        }
        conflicts.forget(address.ip)
        leaseManager?.installedAddress = nil
        actions.append(.setFloatingAddresses(addresses))
    }

    private func isActive(for ip: IPAddress) -> Bool {
        routers.contains { $0.contains(ip) && $0.vrrp.state == .active }
    }

    /// Somebody who is no member answers for the address. The first in rank tells the server.
    private mutating func declineIfInConflict(at now: Instant, into actions: inout [Action]) {
        guard let lease = leaseManager?.record.liveLease, conflicts[.v4(lease.address)] != nil, health.isServing,
            leaseSearchRank == 0, let link = leaseManager?.link, leaseManager?.consumeDeclineQuota(at: now) == true,
            var client = leaseManager?.makeClient(on: link, members: membershipView.presentAddresses)
        else { return }
        client.resume(lease, at: now)
        let clientActions = client.decline(at: now)
        leaseManager?.client = client
        perform(clientActions, at: now, into: &actions)
    }

    /// The first in rank among those that can serve begins to search, and the others if it does not.
    private mutating func reconcileLeaseSearch(at now: Instant, into actions: inout [Action]) {
        guard health.isServing, !isDraining, !isStopping, now >= startupDelayEndsAt, let link = leaseManager?.link
        else {
            leaseManager?.client = nil
            leaseManager?.searchAt = nil
            return
        }
        if leaseManager?.client?.lease != nil { leaseManager?.client = nil }
        if let peerSearch = leaseManager?.peerSearch {
            // Two that search at once settle it by rank; one that is heard is left to it.
            if leaseManager?.client == nil || peerSearch.node > session.node {
                leaseManager?.client = nil
                leaseManager?.searchAt = nil
                return
            }
        }
        guard leaseManager?.client == nil else {
            leaseManager?.searchAt = nil
            leaseManager?.client?.constraints = LeaseManager.networkContext(link, membershipView.presentAddresses)
            return
        }
        let due = leaseManager?.searchAt ?? now.advanced(by: leaseSearchDelay)
        leaseManager?.searchAt = due
        guard due <= now, var client = leaseManager?.makeClient(on: link, members: membershipView.presentAddresses)
        else { return }
        leaseManager?.searchAt = nil
        leaseManager?.offerProblem = nil
        let clientActions = client.start(remembered: leaseManager?.record.lease?.address, at: now)
        leaseManager?.client = client
        perform(clientActions, at: now, into: &actions)
        sendLeaseToAll(at: now, into: &actions)
    }

    private var leaseSearchDelay: Duration {
        (membershipView.hasPresentPeers ? LeaseManager.listenDelay : .zero) + LeaseManager.rankDelay * leaseSearchRank
    }

    /// How many members would search before this node.
    private var leaseSearchRank: Int { membershipView.candidates.count { $0.node > session.node } }

    // MARK: What is learned

    /// Carries out what the client wants.
    private mutating func perform(
        _ clientActions: [DHCPClient.Action], at now: Instant, into actions: inout [Action]
    ) {
        var unanswered = 0
        for action in clientActions {
            switch action {
            case .send(let message, let destination):
                let hardware = leaseManager?.client?.identity.hardwareAddress ?? []
                actions.append(
                    .sendDHCP(DHCPRequest(message: message, destination: destination, hardwareAddress: hardware)))
            case .bound(let lease): recordLease(lease, at: now, into: &actions)
            case .lost(.expired):
                if let lease = leaseManager?.record.liveLease { expireLease(lease, into: &actions) }
            case .lost(let loss):
                if let lease = leaseManager?.record.lease { logLeaseLost(lease, "\(loss)", into: &actions) }
                recordLease(nil, at: now, into: &actions)
            case .unanswered(let count):
                unanswered = count
                guard leaseManager?.hasLoggedNoResponse == false else { continue }
                leaseManager?.hasLoggedNoResponse = true
                actions.append(.log(.lease(.unanswered)))
            case .unusable(let offerProblem):
                guard offerProblem != leaseManager?.offerProblem else { continue }
                leaseManager?.offerProblem = offerProblem
                actions.append(.log(.lease(.unusable(offerProblem))))
            case .rebootRejected(let address, let words):
                actions.append(.log(.lease(.rejected(.v4(address), message: words))))
            case .ignored(let reason): ignored.increment("\(reason)")
            }
        }
        if unanswered >= LeaseManager.maxUnansweredRequests, !membershipView.candidates.isEmpty {
            yieldLeaseSearch(at: now, into: &actions)
        }
    }

    /// Lets another node ask: this one may be where no answer comes, as behind a switch port that lets one address
    /// through, or on the very machine that the server runs on, which does not hear its own broadcasts.
    private mutating func yieldLeaseSearch(at now: Instant, into actions: inout [Action]) {
        leaseManager?.client = nil
        leaseManager?.searchAt = now.advanced(by: LeaseManager.searchCooldown)
        sendLeaseToAll(at: now, into: &actions)
    }

    /// A server has spoken to this node.
    private mutating func recordLease(_ lease: DHCPLease?, at now: Instant, into actions: inout [Action]) {
        guard var record = leaseManager?.record else { return }
        record.version += 1
        record.lease = lease
        record.isLive = true
        applyLeaseRecord(record, into: &actions)
        sendLeaseToAll(at: now, into: &actions)
    }

    /// Takes over a record that supersedes this node's.
    private mutating func applyLeaseRecord(_ record: LeaseRecord, into actions: inout [Action]) {
        let before = leaseManager?.record
        leaseManager?.record = record
        if let lease = record.liveLease {
            leaseManager?.hasLoggedNoResponse = false
            leaseManager?.offerProblem = nil
            leaseManager?.peerSearch = nil
            if before?.liveLease?.address != lease.address || before?.liveLease?.server != lease.server {
                actions.append(.log(.lease(.obtained(lease))))
            }
        } else if record.isLive, let lease = before?.liveLease, leaseManager?.client == nil {
            logLeaseLost(lease, "another node reports that it's lost", into: &actions)
        }
        guard leaseManager?.storedRecord.map({ $0.hasSameContent(as: record) }) != true else { return }
        leaseManager?.storedRecord = record
        actions.append(.storeLease(record))
    }

    /// A lease has ended; its address is a memory from now on.
    private mutating func expireLease(_ lease: DHCPLease, into actions: inout [Action]) {
        leaseManager?.record.isLive = false
        logLeaseLost(lease, "\(DHCPClient.LossReason.expired)", into: &actions)
    }

    private func logLeaseLost(_ lease: DHCPLease, _ reason: String, into actions: inout [Action]) {
        actions.append(.log(.lease(.lost(.v4(lease.address), reason: reason))))
    }

    private mutating func sendLeaseToAll(at now: Instant, into actions: inout [Action]) {
        leaseManager?.resendAt = now.advanced(by: LeaseManager.resendInterval)
        sendLease(to: membershipView.presentAddresses, at: now, into: &actions)
    }

    private mutating func sendLease(to members: [SocketAddress], at now: Instant, into actions: inout [Action]) {
        guard let leaseManager else { return }
        let message = LeaseMessage(record: leaseManager.record, search: leaseManager.search).encoded(at: now)
        for member in members { send(message, to: .address(member), into: &actions) }
    }
}
