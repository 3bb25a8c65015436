internal import Membership
public import Wire

/// Lights that show which node is which: a person asks any node, of any node.
extension Node {
    /// Makes the lights of a node show which one it is for so many seconds, or with 0 not any more; `nil` is this node.
    ///
    /// Another node is told again and again until it answers: `identification` says what came of it.
    /// - Returns: nil when no member that can be reached has that ID (it is unknown, dead, or has left), or this node is
    ///   stopped.
    public mutating func identify(
        _ node: NodeID?, seconds: UInt16 = IdentifyRequest.defaultSeconds, at now: Instant
    ) -> (actions: [Action], number: UInt32?)? {
        guard !isStopped else { return nil }
        var actions: [Action] = []
        guard let node, node != session.node else {
            blinkLights(for: seconds, at: now, into: &actions)
            reconcile(at: now, into: &actions)
            return (actions, nil)
        }
        guard presentAddress(of: node) != nil else { return nil }
        let request = identifyTracker.startRequest(node, seconds: min(seconds, IdentifyRequest.maxSeconds), at: now)
        sendIdentifyRequest(request, into: &actions)
        return (actions, request.number)
    }

    /// What came of a wish; nil for one that is long ago.
    public func identifyRequest(_ number: UInt32) -> IdentifyRequest? { identifyTracker[number] }

    /// Tells those again who have not answered.
    mutating func handleIdentifyDeadline(at now: Instant, into actions: inout [Action]) {
        identifyTracker.expireBlinking(at: now)
        for request in identifyTracker.takeDueRetries(at: now) { sendIdentifyRequest(request, into: &actions) }
    }

    private mutating func sendIdentifyRequest(_ request: IdentifyRequest, into actions: inout [Action]) {
        guard let address = presentAddress(of: request.node) else { return }
        send(request.command.encoded, to: .address(address), into: &actions)
    }

    /// Another node asks this one to show itself, or not any more (0).
    mutating func handleIdentifyRequest(
        seconds: UInt16, number: UInt32, of sender: Session, from source: SocketAddress, at now: Instant,
        into actions: inout [Action]
    ) {
        guard number != 0 else { return blinkLights(for: seconds, at: now, into: &actions) }
        let request = identifyTracker.recordIncoming(number, from: sender)
        guard !request.isLate else { return }
        if request.isNew { blinkLights(for: seconds, at: now, into: &actions) }
        let response = NodeCommand.identifyAck(sender.node, number: number, hasLights: hasLights)
        send(response.encoded, to: .address(source), into: &actions)
    }

    private mutating func blinkLights(for seconds: UInt16, at now: Instant, into actions: inout [Action]) {
        if let end = identifyTracker.blink(for: seconds, at: now) { actions.append(.log(.identify(until: end))) }
    }
}
