internal import Membership
internal import Publishing
internal import VRRP
public import Wire

/// Whether a node does its work, and how far it is on its way out.
struct NodeLifecycleState: Sendable {
    /// Whether it is out of service, or is on its way there.
    var isDraining = false
    /// Whether a person has put it back into service, and it has not begun to run for leader since.
    var wasJustResumed = false
    /// Whether it has listened long enough to run for Active, and knows what the others have on record.
    var hasSynced = false
    /// Whether it is on its way out: it hands its addresses over first.
    var isStopping = false
    /// Whether it does nothing any more.
    var isStopped = false
}

/// In service or out of it. A person's last word counts: all nodes share it, and the node keeps it on its own disk as well, as
/// earlier versions did.
extension Node {
    /// Whether it is out of service, or is on its way there.
    public var isDraining: Bool { lifecycle.isDraining }
    /// Whether it is on its way out: it hands its addresses over first.
    var isStopping: Bool { lifecycle.isStopping }
    /// Whether it does nothing any more.
    public var isStopped: Bool { lifecycle.isStopped }

    /// How long at most a node that has started waits for what the others have on record before it runs for Active.
    private static let recordSyncTimeout = Duration.seconds(1)

    /// Takes the node out of service, or puts it back.
    public mutating func setDraining(_ draining: Bool, at now: Instant) -> [Action] {
        // Of a node that never was out of service there is no record.
        guard !isStopped, draining || isDraining || site.isDrained(session.node) != nil else { return [] }
        var actions: [Action] = []
        // What the shell then keeps of this is on the disk before the record is: see `restoreDraining`.
        changeDraining(to: draining, at: now, into: &actions)
        perform(site.setDrained(draining, session.node, at: now), into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }

    /// The node has started, and this is what its disk says apart from the shared records. If those say something else, it is the
    /// later word: an earlier version of the program, which has no records, was told it.
    public mutating func restoreDraining(_ draining: Bool, at now: Instant) -> [Action] {
        guard site.isDrained(session.node) == nil else { return setDraining(draining, at: now) }
        guard !isStopped, draining != isDraining else { return [] }
        var actions: [Action] = []
        changeDraining(to: draining, at: now, into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }

    /// Does what the shared records say, if that is news.
    mutating func applyDrainRecord(at now: Instant, into actions: inout [Action]) {
        guard let draining = site.isDrained(session.node) else { return }
        changeDraining(to: draining, at: now, into: &actions)
    }

    private mutating func changeDraining(to draining: Bool, at now: Instant, into actions: inout [Action]) {
        guard draining != isDraining else { return }
        (lifecycle.isDraining, lifecycle.wasJustResumed) = (draining, !draining)
        actions.append(.log(.draining(draining)))
        updateMemberInfo(at: now, into: &actions)
    }

    /// What becomes of a person's word on a node's service.
    public enum DrainDelivery: Hashable, Sendable {
        /// The node follows it now.
        case immediate
        /// The node is off, or can't be reached: it follows when it is back.
        case deferred
        /// The node is off, and of a version that has to be told itself.
        case undeliverable
    }

    /// Takes a node out of service, or puts it back; this one, or any member, whether it is there or not.
    ///
    /// To a member of an earlier version a command goes out three times, for a datagram may get lost and nobody acknowledges it.
    /// What came of it shows in what the member says of itself.
    public mutating func setDraining(
        _ draining: Bool, of node: NodeID, at now: Instant
    ) -> (hearing: DrainDelivery, actions: [Action]) {
        guard node != session.node else { return (.immediate, setDraining(draining, at: now)) }
        guard let member = membership.members.first(where: { $0.id == node }) else { return (.undeliverable, []) }
        guard member.info.replicatesSite else {
            return sendCommand(.setDraining(node, draining), to: node).map { (.immediate, $0) } ?? (.undeliverable, [])
        }
        let actions = updateSite(at: now) { $0.setDrained(draining, node, at: now) }
        return (member.state.isPresent ? .immediate : .deferred, actions)
    }

    // MARK: - Before it leads

    /// When it runs for Active at the latest, whatever the others have on record.
    var syncDeadline: Instant { max(startupDelayEndsAt, peerStatusDeadline).advanced(by: Self.recordSyncTimeout) }

    /// One that was off may have been taken out of service meanwhile.
    mutating func updateSyncState(at now: Instant) {
        guard !lifecycle.hasSynced, now >= startupDelayEndsAt else { return }
        lifecycle.hasSynced = !isAwaitingPeerStatus(at: now) && !site.hasUnsyncedPeers || now >= syncDeadline
    }

    // MARK: - The end

    /// Gives up every floating address and says good-bye at once: for whoever cannot wait for a successor.
    public mutating func stopNow(at now: Instant) -> [Action] {
        guard !isStopped else { return [] }
        var actions: [Action] = []
        (lifecycle.isStopping, sharing.hasOpenConnections) = (true, false)
        for index in routers.indices {
            perform(routers[index].vrrp.shutdown(reason: .stopping, at: now), of: index, at: now, into: &actions)
        }
        reconcile(at: now, into: &actions)
        return actions
    }

    /// Hands every floating address over, then says good-bye; `isStopped` tells when that is done. Where there is nobody
    /// to take over, that is at once, and some intervals later at the latest.
    public mutating func stop(at now: Instant) -> [Action] {
        guard !isStopped, !isStopping else { return [] }
        var actions: [Action] = []
        lifecycle.isStopping = true
        reconcile(at: now, into: &actions)
        return actions
    }
}
