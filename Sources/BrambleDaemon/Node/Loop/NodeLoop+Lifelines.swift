internal import LinuxPlatform
internal import Logging
internal import Membership
internal import NodeCore
internal import Wire

extension NodeLoop {
    /// Hears what became of lifelines. What has arrived by gossip is read first: who resigns says so and then ends the
    /// connection, and an answer may have come before the refusal that it explains.
    func handleLifelineEvents(_ events: [Poller.Event]) {
        // This is asked for at every turn.
        lifelines.recordHeartbeat()
        guard !events.isEmpty else { return }
        let changes = events.flatMap { lifelines.handle($0, poller: poller, at: MonotonicClock.now()) }
        handleLifelineChanges(changes)
    }

    /// Tries lifelines again that are due.
    func advanceLifelines(at now: Instant) {
        guard let due = lifelines.nextDeadline, due <= now else { return }
        handleLifelineChanges(lifelines.advance(poller: poller, at: now))
    }

    private func handleLifelineChanges(_ changes: [Lifelines.Change]) {
        guard !changes.isEmpty else { return }
        receiveGossip()
        for change in changes {
            let now = MonotonicClock.now()
            switch change.kind {
            case .disconnected:
                perform(node.lifelineClosed(change.node, at: now))
                logger.debug("the lifeline to \(change.node.short) has ended")
            case .refused:
                perform(node.lifelineRefused(change.node, at: now))
                logger.debug("\(change.node.short) refuses another lifeline")
            }
        }
    }

    func sendLivenessProbe(_ holder: NodeID, at now: Instant) {
        guard !lifelines.sendLivenessProbe(holder, at: now) else { return }
        perform(node.livenessProbeUnavailable(holder, at: now))
    }

    /// Before a deadline: who has shown that it lives is waited for.
    func receiveLivenessAcks() {
        for id in lifelines.takeLivenessAcks() { perform(node.livenessProbeSucceeded(id, at: MonotonicClock.now())) }
    }

    /// Says where members are: the listener keeps places for them, and the gossip socket hears them first.
    func updateMemberAddresses(of snapshot: NodeSnapshot, at now: Instant) {
        lifelines.update(members: Set(snapshot.members.compactMap(\.address?.ip)))
        gossip.update(members: withNode { $0.peerAddresses }, at: now)
    }
}
