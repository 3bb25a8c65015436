internal import ClusterState
internal import Membership
internal import Publishing
internal import VRRP
public import Wire

/// Where a node is in its startup, drain and shutdown.
struct NodeLifecycleState: Sendable {
    /// Whether an operator has drained the node.
    var isDrainedByOperator = false
    /// Whether the node is drained for an update of its system. The daemon derives this anew after each start.
    var isDrainedForUpdate = false
    /// Whether an operator has resumed the node, and it has not rejoined the election yet.
    var wasJustResumed = false
    /// Whether the startup delay is over, and the shared records have synced or timed out.
    var hasSynced = false
    /// Whether the node is shutting down. It hands its addresses over first.
    var isStopping = false
    /// Whether the node has stopped and ignores further events.
    var isStopped = false
}

/// Drain, resume and shutdown.
///
/// The latest operator command wins. It is kept in the shared records and, as in earlier versions, on the node's own
/// disk.
extension Node {
    /// Whether the node is draining or drained, by an operator or for an update.
    public var isDraining: Bool { isDrainedByOperator || lifecycle.isDrainedForUpdate }
    /// Whether an operator has drained the node.
    public var isDrainedByOperator: Bool { lifecycle.isDrainedByOperator }
    /// Whether the node is shutting down. It hands its addresses over first.
    var isStopping: Bool { lifecycle.isStopping }
    /// Whether the node has stopped and ignores further events.
    public var isStopped: Bool { lifecycle.isStopped }

    private var drainRecord: NodeDrain? { site.records[.drain(of: session.node)] }

    /// How long a starting node waits for the shared records before it joins the election anyway.
    private static let recordSyncTimeout = Duration.seconds(1)

    /// Drains or resumes this node.
    public mutating func setDraining(_ draining: Bool, at now: Instant) -> [Action] {
        // A node that was never drained has no record, and resuming it creates none.
        guard !isStopped, draining || isDrainedByOperator || drainRecord != nil else { return [] }
        var actions: [Action] = []
        // This order makes the daemon store its local drain flag before the shared record: see `restoreDraining`.
        changeDraining(to: draining, at: now, into: &actions)
        let key = RecordKey.drain(of: session.node)
        perform(site.updateRecords(at: now) { $0.write(NodeDrain(isDrained: draining), to: key) }, into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }

    /// Restores the local drain flag at startup.
    ///
    /// If the flag and the shared records disagree, the flag is newer: an earlier version without shared records wrote
    /// it.
    public mutating func restoreDraining(_ draining: Bool, at now: Instant) -> [Action] {
        guard drainRecord == nil else { return setDraining(draining, at: now) }
        guard !isStopped, draining != isDrainedByOperator else { return [] }
        var actions: [Action] = []
        changeDraining(to: draining, at: now, into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }

    /// Applies this node's drain state from the shared records, if it has changed.
    mutating func applyDrainRecord(at now: Instant, into actions: inout [Action]) {
        guard let draining = drainRecord?.isDrained else { return }
        changeDraining(to: draining, at: now, into: &actions)
    }

    private mutating func changeDraining(to draining: Bool, at now: Instant, into actions: inout [Action]) {
        guard draining != isDrainedByOperator else { return }
        (lifecycle.isDrainedByOperator, lifecycle.wasJustResumed) = (draining, !draining)
        actions.append(.log(.draining(draining)))
        updateMemberInfo(at: now, into: &actions)
    }

    /// Drains this node for an update of its system, or ends that drain. An operator's drain stays as it is.
    public mutating func setDrainedForUpdate(_ isDrained: Bool, at now: Instant) -> [Action] {
        guard !isStopped, isDrained != lifecycle.isDrainedForUpdate else { return [] }
        var actions: [Action] = []
        lifecycle.isDrainedForUpdate = isDrained
        updateMemberInfo(at: now, into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }

    /// When a drain or resume command takes effect on its target.
    public enum DrainDelivery: Hashable, Sendable {
        /// The node applies the command now.
        case immediate
        /// The node is off or unreachable, and applies the command when it returns.
        case deferred
        /// The node is unknown, or it is off and its version accepts only direct commands.
        case undeliverable
    }

    /// Drains or resumes any member, including this node and absent members.
    ///
    /// A member of an earlier version is sent the command three times, because it is not acknowledged. The result shows
    /// in that member's gossip.
    public mutating func setDraining(
        _ draining: Bool, of node: NodeID, at now: Instant
    ) -> (delivery: DrainDelivery, actions: [Action]) {
        guard node != session.node else { return (.immediate, setDraining(draining, at: now)) }
        let member = membership.members.first { $0.id == node }
        guard member != nil || unseenPeers.contains(where: { $0.id == node }) else { return (.undeliverable, []) }
        guard member?.info.replicatesSite != false else {
            return sendCommand(.setDraining(node, draining), to: node).map { (.immediate, $0) } ?? (.undeliverable, [])
        }
        let actions = updateRecords(at: now) { $0.write(NodeDrain(isDrained: draining), to: .drain(of: node)) }
        return (member?.state.isPresent == true ? .immediate : .deferred, actions)
    }

    // MARK: - Startup

    /// The latest time at which the node joins the election, even if the shared records have not synced.
    var syncDeadline: Instant { max(startupDelayEndsAt, peerStatusDeadline).advanced(by: Self.recordSyncTimeout) }

    /// Marks the initial sync as done or timed out. The node waits for it, because it may have been drained while it
    /// was off.
    mutating func updateSyncState(at now: Instant) {
        guard !lifecycle.hasSynced, now >= startupDelayEndsAt, settings.hold != .syncing, !siteGossip.isAwaitingMerge
        else { return }
        lifecycle.hasSynced = !isAwaitingPeerStatus(at: now) && !site.replica.hasUnsyncedPeers || now >= syncDeadline
    }

    // MARK: - Shutdown

    /// Releases all floating addresses and leaves the cluster immediately, without waiting for a successor.
    public mutating func stopNow(at now: Instant) -> [Action] {
        guard !isStopped else { return [] }
        var actions: [Action] = []
        (lifecycle.isStopping, drain.shutdownStartedAt) = (true, nil)
        for index in routers.indices {
            perform(routers[index].vrrp.shutdown(reason: .stopping, at: now), of: index, at: now, into: &actions)
        }
        reconcile(at: now, into: &actions)
        return actions
    }

    /// Hands all floating addresses over, then leaves the cluster; `isStopped` becomes true when that is done.
    ///
    /// Without a successor this happens immediately, and otherwise within a few intervals.
    public mutating func stop(at now: Instant) -> [Action] {
        guard !isStopped, !isStopping else { return [] }
        lifecycle.isStopping = true
        return reconcileActions(at: now)
    }
}
