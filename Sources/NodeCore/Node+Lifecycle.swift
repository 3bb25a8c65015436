internal import Membership
internal import Publishing
internal import VRRP
public import Wire

/// Whether a node does its work, and how far it is on its way out.
struct ServiceState: Sendable {
    /// Whether it is out of service, or is on its way there.
    var isDraining = false
    /// Whether a person has put it back into service, and it has not begun to run for leader since.
    var isResumed = false
    /// Whether it has listened long enough to run for Active, and knows what the others have on record.
    var isInformed = false
    /// Whether it is on its way out: it hands its addresses over first.
    var isStopping = false
    /// Whether it does nothing any more.
    var isStopped = false
}

/// In service or out of it. A person's last word counts: all nodes share it, and the node keeps it on its own disk as well, as
/// earlier versions did.
extension Node {
    /// Whether it is out of service, or is on its way there.
    public var isDraining: Bool { service.isDraining }
    /// Whether it is on its way out: it hands its addresses over first.
    var isStopping: Bool { service.isStopping }
    /// Whether it does nothing any more.
    public var isStopped: Bool { service.isStopped }

    /// How long at most a node that has started waits for what the others have on record before it runs for Active.
    private static let recordPatience = Duration.seconds(1)

    /// Takes the node out of service, or puts it back.
    public mutating func setDraining(_ draining: Bool, at now: Instant) -> [Action] {
        // Of a node that never was out of service there is no record.
        guard !isStopped, draining || isDraining || site.isDrained(session.node) != nil else { return [] }
        var actions: [Action] = []
        // What the shell then keeps of this is on the disk before the record is: see `restoreDraining`.
        change(to: draining, at: now, into: &actions)
        perform(site.setDrained(draining, session.node, at: now), into: &actions)
        settle(at: now, into: &actions)
        return actions
    }

    /// The node has started, and this is what its disk says apart from the shared records. If those say something else, it is the
    /// later word: an earlier version of the program, which has no records, was told it.
    public mutating func restoreDraining(_ draining: Bool, at now: Instant) -> [Action] {
        guard site.isDrained(session.node) == nil else { return setDraining(draining, at: now) }
        guard !isStopped, draining != isDraining else { return [] }
        var actions: [Action] = []
        change(to: draining, at: now, into: &actions)
        settle(at: now, into: &actions)
        return actions
    }

    /// Does what the shared records say, if that is news.
    mutating func followRecord(at now: Instant, into actions: inout [Action]) {
        guard let draining = site.isDrained(session.node) else { return }
        change(to: draining, at: now, into: &actions)
    }

    private mutating func change(to draining: Bool, at now: Instant, into actions: inout [Action]) {
        guard draining != isDraining else { return }
        (service.isDraining, service.isResumed) = (draining, !draining)
        actions.append(.tell(.draining(draining)))
        informMembers(at: now, into: &actions)
    }

    /// What becomes of a person's word on a node's service.
    public enum Hearing: Hashable, Sendable {
        /// The node follows it now.
        case now
        /// The node is off, or can't be reached: it follows when it is back.
        case later
        /// The node is off, and of a version that has to be told itself.
        case never
    }

    /// Takes a node out of service, or puts it back; this one, or any member, whether it is there or not.
    ///
    /// To a member of an earlier version a command goes out three times, for a datagram may get lost and nobody acknowledges it.
    /// What came of it shows in what the member says of itself.
    public mutating func setDraining(
        _ draining: Bool, of node: NodeID, at now: Instant
    ) -> (hearing: Hearing, actions: [Action]) {
        guard node != session.node else { return (.now, setDraining(draining, at: now)) }
        guard let member = membership.members.first(where: { $0.id == node }) else { return (.never, []) }
        guard member.info.sharesSite else {
            return command(.setDraining(node, draining), to: node).map { (.now, $0) } ?? (.never, [])
        }
        let actions = changeSite(at: now) { $0.setDrained(draining, node, at: now) }
        return (member.state.isPresent ? .now : .later, actions)
    }

    // MARK: - Before it leads

    /// When it runs for Active at the latest, whatever the others have on record.
    var informedAt: Instant { max(settledAt, heardAt).advanced(by: Self.recordPatience) }

    /// One that was off may have been taken out of service meanwhile.
    mutating func noteRecords(at now: Instant) {
        guard !service.isInformed, now >= settledAt else { return }
        service.isInformed = !isUnsure(at: now) && !site.lacksRecords || now >= informedAt
    }

    // MARK: - The end

    /// Gives up every floating address and says good-bye at once: for whoever cannot wait for a successor.
    public mutating func stopNow(at now: Instant) -> [Action] {
        guard !isStopped else { return [] }
        var actions: [Action] = []
        (service.isStopping, sharing.isFinishing) = (true, false)
        for index in routers.indices {
            perform(routers[index].router.shutdown(reason: .stopping, at: now), of: index, at: now, into: &actions)
        }
        settle(at: now, into: &actions)
        return actions
    }

    /// Hands every floating address over, then says good-bye; `isStopped` tells when that is done. Where there is nobody
    /// to take over, that is at once, and some intervals later at the latest.
    public mutating func stop(at now: Instant) -> [Action] {
        guard !isStopped, !isStopping else { return [] }
        var actions: [Action] = []
        service.isStopping = true
        settle(at: now, into: &actions)
        return actions
    }
}
