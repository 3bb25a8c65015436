internal import Membership
public import Wire

/// The identify command, which blinks a node's lights. It can be issued on any node, for any node.
extension Node {
    /// Blinks a node's lights for `seconds`, or stops them for 0. A nil `node` means this node.
    ///
    /// A request to another node is retried until it responds; `identifyRequest(_:)` returns the outcome.
    /// - Returns: The actions, and the request's number (nil for this node). Nil if the member is unknown, dead or has
    ///   left, or if this node is stopped.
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

    /// The outgoing request with this number; nil if it is too old to be remembered.
    public func identifyRequest(_ number: UInt32) -> IdentifyRequest? { identifyTracker[number] }

    /// Ends expired blinking, and resends unanswered requests.
    mutating func handleIdentifyDeadline(at now: Instant, into actions: inout [Action]) {
        identifyTracker.expireBlinking(at: now)
        for request in identifyTracker.takeDueRetries(at: now) { sendIdentifyRequest(request, into: &actions) }
    }

    private mutating func sendIdentifyRequest(_ request: IdentifyRequest, into actions: inout [Action]) {
        guard let address = presentAddress(of: request.node) else { return }
        send(request.command.encoded, to: .address(address), into: &actions)
    }

    /// Handles another node's request to blink, or to stop blinking (0 seconds).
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
