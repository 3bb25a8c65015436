public import Wire

/// A person's wish that another node show itself: told again until that node answers, or has been asked long enough.
public struct IdentifyRequest: Hashable, Sendable {
    /// What came of it.
    public enum Outcome: Hashable, Sendable {
        /// It has been told, and has not answered yet.
        case pending
        /// It does as it was told; its lights show it if it has any that are on.
        case acknowledged(hasLights: Bool)
        /// It has not answered: it is not there any more, or is of a version that knows no answer.
        case timedOut
        /// It had not answered when another wish for the same node came, and is asked for that alone.
        case superseded
    }

    /// What the wish is called between the two nodes.
    public let number: UInt32
    /// Who is to show itself.
    public let node: NodeID
    /// How long (seconds); 0 to end it.
    public let seconds: UInt16
    /// What came of it.
    public fileprivate(set) var outcome = Outcome.pending
    fileprivate var retryAt: Instant
    fileprivate let expiresAt: Instant

    /// How long a node is asked.
    public static let timeout = Duration.seconds(3)
    /// The longest that lights may show it (seconds): who has not found the shelf by then asks again.
    public static let maxSeconds: UInt16 = 3600
    /// As long as it takes to walk to the shelf (seconds).
    public static let defaultSeconds: UInt16 = 30

    var command: NodeCommand {
        seconds > 0 ? .identify(node, seconds: seconds, number: number) : .stopIdentify(node, number: number)
    }
}

/// Who is to show itself: this node, and others by its word.
struct IdentifyTracker: Sendable {
    /// Until when this node's own lights show which one it is.
    private(set) var blinksUntil: Instant?
    /// The last wish of another node that this one show itself.
    private var lastReceived: (sender: Session, number: UInt32)?
    /// The wishes that others show themselves: those that are under way, and the latest that were.
    private var requests: [IdentifyRequest] = []
    private var lastNumber: UInt32 = 0

    private static let retryInterval = Duration.milliseconds(250)
    private static let maxRequests = 8

    /// When to ask again, or to give up; or when this node has shown itself long enough.
    var nextDeadline: Instant? {
        let nextRetry = requests.lazy.filter { $0.outcome == .pending }.map(\.retryAt).min()
        guard let blinksUntil, let nextRetry else { return blinksUntil ?? nextRetry }
        return min(blinksUntil, nextRetry)
    }

    /// This node shows itself for so many seconds, or with 0 not any more.
    /// - Returns: until when, if that is news.
    mutating func blink(for seconds: UInt16, at now: Instant) -> Instant? {
        let before = blinksUntil
        guard seconds > 0 else {
            blinksUntil = nil
            return nil
        }
        let end = now.advanced(by: .seconds(Int64(min(seconds, IdentifyRequest.maxSeconds))))
        blinksUntil = end
        // A copy of the command that was just obeyed: an older version sends three, without a number.
        if let before, before.duration(to: end) < .seconds(1), before <= end { return nil }
        return end
    }

    /// Ends that when its time has come.
    mutating func expireBlinking(at now: Instant) { if let end = blinksUntil, end <= now { blinksUntil = nil } }

    /// What a wish of another node is to this one. One that comes late must not undo a newer one: datagrams may pass each
    /// other.
    mutating func recordIncoming(_ number: UInt32, from sender: Session) -> (isLate: Bool, isNew: Bool) {
        let last = lastReceived?.sender == sender ? lastReceived?.number ?? 0 : 0
        guard number >= last else { return (true, false) }
        lastReceived = (sender, number)
        return (false, number > last)
    }

    subscript(number: UInt32) -> IdentifyRequest? { requests.first { $0.number == number } }

    mutating func startRequest(_ node: NodeID, seconds: UInt16, at now: Instant) -> IdentifyRequest {
        // 0 is the number of an older version's wish, to which nobody answers.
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

    /// Those to be told now; what has been told long enough is given up.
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

    /// A node has answered; what nobody waits for is passed over.
    mutating func recordResponse(_ number: UInt32, from node: NodeID, hasLights: Bool) {
        guard let index = requests.firstIndex(where: { $0.number == number && $0.node == node }),
            requests[index].outcome != .superseded
        else { return }
        requests[index].outcome = .acknowledged(hasLights: hasLights)
    }
}
