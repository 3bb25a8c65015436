public import Wire

/// An operator's request that another node blink its lights. It is resent until that node responds or it times out.
public struct IdentifyRequest: Hashable, Sendable {
    /// The state of a request.
    public enum Outcome: Hashable, Sendable {
        /// The request was sent, and there is no response yet.
        case pending
        /// The node complied. `hasLights` is whether it has enabled lights to show it.
        case acknowledged(hasLights: Bool)
        /// The node did not respond: it is gone, or its version sends no response.
        case timedOut
        /// A newer request for the same node replaced this one before a response arrived.
        case superseded
    }

    /// The sequence number that matches the response to the request.
    public let number: UInt32
    /// The node to identify.
    public let node: NodeID
    /// How long to blink, in seconds; 0 stops the blinking.
    public let seconds: UInt16
    /// The current state of the request.
    public fileprivate(set) var outcome = Outcome.pending
    fileprivate var retryAt: Instant
    fileprivate let expiresAt: Instant

    /// How long the request is retried.
    public static let timeout = Duration.seconds(3)
    /// The maximum blinking time, in seconds.
    public static let maxSeconds: UInt16 = 3600
    /// The default blinking time, in seconds: enough to walk to the shelf.
    public static let defaultSeconds: UInt16 = 30

    var command: NodeCommand {
        seconds > 0 ? .identify(node, seconds: seconds, number: number) : .stopIdentify(node, number: number)
    }
}

/// Tracks this node's own identify blinking, and its identify requests to other nodes.
struct IdentifyTracker: Sendable {
    /// When this node's lights stop showing the identify signal.
    private(set) var blinksUntil: Instant?
    /// The last identify request received from another node.
    private var lastReceived: (sender: Session, number: UInt32)?
    /// Outgoing requests, both pending and recently finished.
    private var requests: [IdentifyRequest] = []
    private var lastNumber: UInt32 = 0

    private static let retryInterval = Duration.milliseconds(250)
    private static let maxRequests = 8

    /// The next retry or timeout, or the end of this node's blinking.
    var nextDeadline: Instant? {
        let nextRetry = requests.lazy.filter { $0.outcome == .pending }.map(\.retryAt).min()
        guard let blinksUntil, let nextRetry else { return blinksUntil ?? nextRetry }
        return min(blinksUntil, nextRetry)
    }

    /// Starts blinking for `seconds`, or stops for 0.
    /// - Returns: The end time; nil when stopping or for a duplicate command.
    mutating func blink(for seconds: UInt16, at now: Instant) -> Instant? {
        let before = blinksUntil
        guard seconds > 0 else {
            blinksUntil = nil
            return nil
        }
        let end = now.advanced(by: .seconds(Int64(min(seconds, IdentifyRequest.maxSeconds))))
        blinksUntil = end
        // A duplicate of the previous command: older versions send three copies without a sequence number.
        if let before, before.duration(to: end) < .seconds(1), before <= end { return nil }
        return end
    }

    /// Stops blinking if the time is up.
    mutating func expireBlinking(at now: Instant) { if let end = blinksUntil, end <= now { blinksUntil = nil } }

    /// Records an incoming request, and classifies it as late, new or (neither) a retry. Datagrams can be reordered,
    /// and a late request must not undo a newer one.
    mutating func recordIncoming(_ number: UInt32, from sender: Session) -> (isLate: Bool, isNew: Bool) {
        let last = lastReceived?.sender == sender ? lastReceived?.number ?? 0 : 0
        guard number >= last else { return (true, false) }
        lastReceived = (sender, number)
        return (false, number > last)
    }

    subscript(number: UInt32) -> IdentifyRequest? { requests.first { $0.number == number } }

    /// Registers a new outgoing request, which supersedes any pending one for the same node.
    mutating func startRequest(_ node: NodeID, seconds: UInt16, at now: Instant) -> IdentifyRequest {
        // Skip 0, which marks a request from an older version and gets no response.
        lastNumber = lastNumber == .max ? 1 : lastNumber + 1
        for index in requests.indices where requests[index].node == node && requests[index].outcome == .pending {
            requests[index].outcome = .superseded
        }
        let request = IdentifyRequest(
            number: lastNumber, node: node, seconds: seconds, retryAt: now.advanced(by: Self.retryInterval),
            expiresAt: now.advanced(by: IdentifyRequest.timeout))
        requests = requests.suffix(Self.maxRequests - 1) + [request]
        return request
    }

    /// Returns the requests to resend now, and times out the expired ones.
    mutating func takeDueRetries(at now: Instant) -> [IdentifyRequest] {
        var due: [IdentifyRequest] = []
        for index in requests.indices where requests[index].outcome == .pending && requests[index].retryAt <= now {
            if requests[index].expiresAt <= now {
                requests[index].outcome = .timedOut
            } else {
                requests[index].retryAt = min(now.advanced(by: Self.retryInterval), requests[index].expiresAt)
                due.append(requests[index])
            }
        }
        return due
    }

    /// Records a response. Responses to unknown or superseded requests are ignored.
    mutating func recordResponse(_ number: UInt32, from node: NodeID, hasLights: Bool) {
        guard let index = requests.firstIndex(where: { $0.number == number && $0.node == node }),
            requests[index].outcome != .superseded
        else { return }
        requests[index].outcome = .acknowledged(hasLights: hasLights)
    }
}
