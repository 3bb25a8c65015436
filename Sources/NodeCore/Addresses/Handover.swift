internal import Wire

/// A hand-over that is under way: who is asked to take over.
struct Handover: Sendable {
    /// Why the holder hands over.
    enum Purpose: Sendable {
        /// It may not hold the addresses any longer: if nobody takes over, it resigns.
        case leaving
        /// A person asked for it: if nobody takes over, all stays as it is.
        case manual
        /// Another node has less to do: if that one does not take over, all stays as it is.
        case rebalancing
    }

    let purpose: Purpose
    /// Who is asked.
    let successor: MembershipView.Peer
    /// Who did not answer.
    let unresponsive: [NodeID]
    /// How often the successor was asked.
    private(set) var offerCount = 1
    /// When to ask again, or someone else.
    private(set) var retryAt: Instant

    /// An offer is repeated at each step, for datagrams get lost, and a successor has to prepare itself.
    static let maxOffers = IncomingHandover.timeoutSteps + 3
    /// How many members are asked in turn.
    static let maxSuccessors = 3

    init(
        _ purpose: Purpose, to successor: MembershipView.Peer, after unresponsive: [NodeID], step: Duration,
        at now: Instant
    ) {
        self.purpose = purpose
        self.successor = successor
        self.unresponsive = unresponsive
        retryAt = now.advanced(by: step)
    }

    /// Whether the successor has had its chances.
    var isExhausted: Bool { offerCount >= Self.maxOffers }

    mutating func recordRetry(step: Duration, at now: Instant) {
        offerCount += 1
        retryAt = now.advanced(by: step)
    }
}

/// A hand-over to this node that is under way: before it claims, what was begun at the holder must be led there.
struct IncomingHandover: Sendable {
    /// Who hands over.
    let predecessor: NodeID
    /// The addresses for which that is not prepared yet.
    var pendingAddresses: [IPAddress]
    /// When the addresses are claimed even so: the holder does not wait for ever.
    let deadline: Instant

    /// For how many steps the preparation is waited for.
    static let timeoutSteps = 3

    init(_ predecessor: NodeID, _ addresses: [FloatingAddress], step: Duration, at now: Instant) {
        self.predecessor = predecessor
        pendingAddresses = addresses.map(\.ip)
        deadline = now.advanced(by: step * Self.timeoutSteps)
    }
}
