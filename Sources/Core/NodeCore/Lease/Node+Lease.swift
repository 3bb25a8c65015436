internal import ClusterState
internal import DHCP
internal import Membership
internal import VRRP
public import Wire

/// The floating address that the cluster leases by DHCP. A *search* is one node's attempt to obtain a lease.
extension Node {
    // MARK: Events

    /// Sets the link for DHCP, or nil with the reason why there is none.
    public mutating func setLeaseLink(_ link: LeaseLink?, problem: String = "", at now: Instant) -> [Action] {
        guard !isStopped, leaseManager != nil, leaseManager?.link != link || leaseManager?.linkProblem != problem else {
            return []
        }
        leaseManager?.link = link
        leaseManager?.linkProblem = problem
        leaseManager?.needsConfirmation = true
        // Reset the client: requests on the old link get no response, and a new link should be tried at once.
        leaseManager?.client = nil
        return reconcileActions(at: now)
    }

    /// Handles a DHCP message. `macAddress` is the source MAC address of its frame.
    public mutating func receiveDHCP(_ message: [UInt8], from macAddress: [UInt8], at now: Instant) -> [Action] {
        guard !isStopped, var client = leaseManager?.client else { return [] }
        let clientActions = client.receive(message, from: macAddress, at: now)
        leaseManager?.client = client
        var actions: [Action] = []
        perform(clientActions, at: now, into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }

    /// Gives up the leased address, and asks for one as the cluster with this identity. The server then returns the
    /// address that it has given to that cluster.
    public mutating func adoptLeaseIdentity(_ identity: LANIdentity, at now: Instant) -> [Action] {
        guard !isStopped, var record = leaseManager?.replica.nextRecord(with: nil), record.identity != identity else {
            return []
        }
        record.identity = identity
        var actions: [Action] = []
        leaseManager?.apply(record, into: &actions)
        sendLeaseToAll(at: now, into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }

    /// Whether a response from a DHCP server is expected.
    public var isAwaitingDHCP: Bool { leaseManager?.client?.isAwaitingReply ?? false }

    /// The current floating addresses: the configured ones and the leased one.
    public var floatingAddresses: [FloatingAddress] { routers.flatMap(\.addresses) }

    /// Adopts a peer's lease record if it is newer, or replies with the local one if that is.
    mutating func receiveLease(
        _ payload: [UInt8], from source: SocketAddress, sender: Session, at now: Instant, into actions: inout [Action]
    ) {
        guard var leaseManager else { return ignored.increment("a lease, and this node has its addresses configured") }
        guard var message = try? LeaseMessage(decoding: payload, at: now) else {
            return ignored.increment("malformed lease")
        }
        if let lease = message.record.lease, lease.expiresAt <= now { message.record.isLive = false }
        if leaseManager.isFromOtherNetwork(message.record) { return ignored.increment("a lease of another network") }
        let needsReply = leaseManager.merge(message, from: sender.node, at: now, into: &actions)
        self.leaseManager = leaseManager
        if needsReply { sendLease(to: [source], at: now, into: &actions) }
    }

    /// Sends the lease record to a member that has just joined.
    mutating func sendLeaseToNewMember(_ member: Member, at now: Instant, into actions: inout [Action]) {
        guard leaseManager != nil, let address = member.address else { return }
        sendLease(to: [address], at: now, into: &actions)
    }

    /// Discards the lease because this node has joined another cluster, whose members will send their own.
    mutating func resetLease(for key: ClusterKey, at now: Instant, into actions: inout [Action]) {
        configuration.storedLease = nil
        guard let before = leaseManager else { return }
        var manager = LeaseManager(
            virtualRouterID: before.virtualRouterID, stored: nil, key: key, random: before.random)
        (manager.link, manager.linkProblem) = (before.link, before.linkProblem)
        leaseManager = manager
        regroupAddresses(in: mode, removingBecause: .leaseEnded, at: now, into: &actions)
    }

    /// Starts or stops using DHCP, as the settings say. The caller regroups the addresses.
    ///
    /// The lease isn't given back to the server. So if the change is undone, the address is back at once.
    mutating func reconfigureLease(at now: Instant, into actions: inout [Action]) {
        guard let routerID = configuration.live.leasedRouterID else {
            if let record = leaseManager?.record { configuration.storedLease = record }
            leaseManager = nil
            return
        }
        var manager =
            leaseManager
            ?? LeaseManager(
                virtualRouterID: routerID, stored: configuration.storedLease, key: keys.ring.newest.key,
                random: SeededGenerator(seed: session.salt ^ UInt64(truncatingIfNeeded: now.nanoseconds)))
        if leaseManager == nil, let record = configuration.storedLease, let lease = record.liveLease,
            now < lease.expiresAt
        {
            manager.apply(record, into: &actions)
        }
        manager.virtualRouterID = routerID
        manager.installedAddress = manager.address
        leaseManager = manager
    }

    mutating func handleLeaseDeadline(at now: Instant, into actions: inout [Action]) {
        guard leaseManager != nil else { return }
        if var client = leaseManager?.client, let due = client.nextDeadline, due <= now {
            let clientActions = client.deadlineReached(at: now)
            leaseManager?.client = client
            perform(clientActions, at: now, into: &actions)
        }
        if let lease = leaseManager?.record.liveLease, lease.expiresAt <= now {
            leaseManager?.replica.expire(into: &actions)
        }
        if let until = leaseManager?.peerSearch?.expiresAt, until <= now { leaseManager?.peerSearch = nil }
        if let due = leaseManager?.resendAt, due <= now, leaseManager?.client != nil {
            sendLeaseToAll(at: now, into: &actions)
        }
    }

    // MARK: Reconciliation

    /// Updates the leased address's virtual router, and decides whether this node runs the DHCP client.
    mutating func reconcileLease(at now: Instant, into actions: inout [Action]) {
        guard leaseManager != nil else { return }
        reconcileLeasedRouter(at: now, into: &actions)
        guard let lease = usableLease else { return reconcileLeaseSearch(at: now, into: &actions) }
        leaseManager?.searchAt = nil
        guard isActive(for: .v4(lease.address)), let link = leaseManager?.link else {
            leaseManager?.client = nil
            return
        }
        guard leaseManager?.client?.lease != lease,
            var client = leaseManager?.makeClient(on: link, members: membershipView.presentAddresses)
        else { return }
        client.resume(lease, at: now)
        let isSameLink = leaseManager?.needsConfirmation == false
        let clientActions = leaseManager?.needsRebind == true ? client.rebind(toleratingNak: isSameLink, at: now) : []
        leaseManager?.client = client
        leaseManager?.resendAt = now.advanced(by: LeaseManager.resendInterval)
        perform(clientActions, at: now, into: &actions)
    }

    /// Adds a virtual router for the leased address, and removes the one for a previous address.
    private mutating func reconcileLeasedRouter(at now: Instant, into actions: inout [Action]) {
        let leased = leaseManager?.address
        guard leased != leaseManager?.installedAddress else { return }
        leaseManager?.installedAddress = leased
        regroupAddresses(in: mode, removingBecause: .leaseEnded, at: now, into: &actions)
    }

    private func isActive(for ip: IPAddress) -> Bool {
        routers.contains { $0.contains(ip) && $0.vrrp.state == .active }
    }

    /// Sends a DHCPDECLINE because a foreign host uses the leased address. Only the first node in rank sends it.
    mutating func declineLease(at now: Instant, into actions: inout [Action]) {
        guard let lease = leaseManager?.record.liveLease, health.isServing,
            leaseSearchRank == 0, let link = leaseManager?.link, leaseManager?.consumeDeclineQuota(at: now) == true,
            var client = leaseManager?.makeClient(on: link, members: membershipView.presentAddresses)
        else { return }
        client.resume(lease, at: now)
        let clientActions = client.decline(at: now)
        leaseManager?.client = client
        perform(clientActions, at: now, into: &actions)
    }

    /// Starts or stops this node's search. The first serving node in rank searches, and the others follow if it does
    /// not.
    private mutating func reconcileLeaseSearch(at now: Instant, into actions: inout [Action]) {
        // The settings that the node is waiting for may have fixed addresses.
        guard health.isServing, settingsAllowAddresses, !isDraining, !isStopping, now >= startupDelayEndsAt,
            let link = leaseManager?.link
        else {
            leaseManager?.client = nil
            leaseManager?.searchAt = nil
            return
        }
        if leaseManager?.client?.lease != nil { leaseManager?.client = nil }
        if let peerSearch = leaseManager?.peerSearch {
            // If two nodes search at once, the higher node ID continues. A node that has not started defers to the
            // peer.
            if leaseManager?.client == nil || peerSearch.node > session.node {
                leaseManager?.client = nil
                leaseManager?.searchAt = nil
                return
            }
        }
        guard leaseManager?.client == nil else {
            leaseManager?.searchAt = nil
            leaseManager?.client?.constraints = LeaseManager.addressConstraints(link, membershipView.presentAddresses)
            return
        }
        let due = leaseManager?.searchAt ?? now.advanced(by: leaseSearchDelay)
        leaseManager?.searchAt = due
        guard due <= now, var client = leaseManager?.makeClient(on: link, members: membershipView.presentAddresses)
        else { return }
        leaseManager?.searchAt = nil
        leaseManager?.offerProblem = nil
        let remembered = leaseManager?.record.lease.flatMap { link.fits($0) ? $0.address : nil }
        let clientActions = client.start(remembered: remembered, at: now)
        leaseManager?.client = client
        perform(clientActions, at: now, into: &actions)
        sendLeaseToAll(at: now, into: &actions)
    }

    private var leaseSearchDelay: Duration {
        // While this node holds an address of the former subnet, no other node searches.
        if let leasedAddress, isActive(for: leasedAddress) { return LeaseManager.listenDelay }
        // Wait even without peers: a request from the lease's MAC address would divert an undiscovered holder's traffic.
        return LeaseManager.listenDelay + LeaseManager.rankDelay * leaseSearchRank
    }

    /// How many members would search before this node.
    private var leaseSearchRank: Int { membershipView.candidates.count { $0.node > session.node } }

    // MARK: Record updates

    /// Executes the DHCP client's actions.
    private mutating func perform(
        _ clientActions: [DHCPClient.Action], at now: Instant, into actions: inout [Action]
    ) {
        var unanswered = 0
        for action in clientActions {
            switch action {
            case .send(let message, let destination):
                let macAddress = leaseManager?.client?.hardwareAddress ?? []
                actions.append(
                    .sendDHCP(
                        OutgoingDHCPMessage(message: message, destination: destination, hardwareAddress: macAddress)))
            case .bound(let lease): recordLease(lease, at: now, into: &actions)
            case .lost(.expired): leaseManager?.replica.expire(into: &actions)
            case .lost(let loss):
                if let lease = leaseManager?.record.lease { actions.append(.logLoss(of: lease, reason: "\(loss)")) }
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
            case .rebootRejected(let address, let serverMessage):
                actions.append(.log(.lease(.rejected(.v4(address), message: serverMessage))))
            case .ignored(let reason): ignored.increment("\(reason)")
            }
        }
        if unanswered >= LeaseManager.maxUnansweredRequests, !membershipView.candidates.isEmpty {
            yieldLeaseSearch(at: now, into: &actions)
        }
    }

    /// Stops searching so that another node can try. Responses may not reach this node: it may be behind a switch port
    /// that allows only one address, or run on the DHCP server's machine, which does not receive its own broadcasts.
    private mutating func yieldLeaseSearch(at now: Instant, into actions: inout [Action]) {
        leaseManager?.client = nil
        leaseManager?.searchAt = now.advanced(by: LeaseManager.searchCooldown)
        sendLeaseToAll(at: now, into: &actions)
    }

    /// Records a server's response in a new version of the record, and sends it to peers.
    private mutating func recordLease(_ lease: DHCPLease?, at now: Instant, into actions: inout [Action]) {
        guard var record = leaseManager?.replica.nextRecord(with: lease) else { return }
        record.isFromWiFi = leaseManager?.link?.ownHardwareAddress != nil
        leaseManager?.apply(record, into: &actions)
        sendLeaseToAll(at: now, into: &actions)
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
