internal import Wire

/// An outgoing handover in progress: the holder (the Active node) offers its floating addresses to a successor.
struct Handover: Sendable {
    /// Why the holder hands over.
    enum Purpose: Sendable {
        /// The holder must give up the addresses. If no node takes over, it resigns anyway.
        case leaving
        /// An operator requested the move. If no node takes over, the holder keeps the addresses.
        case manual
        /// Another node holds fewer addresses, or has a cable. If it does not take over, the holder keeps them.
        case rebalancing
    }

    let purpose: Purpose
    /// The peer that receives the offer.
    let successor: MembershipView.Peer
    /// Earlier successors that did not respond.
    let unresponsive: [NodeID]
    /// How many offers the successor has been sent.
    private(set) var offerCount = 1
    /// When to repeat the offer or try the next successor.
    private(set) var retryAt: Instant
    /// The time between two offers.
    private let step: Duration

    /// Offers per successor. One is sent per `step`, because datagrams get lost and the
    /// successor needs time to prepare.
    static let maxOffers = IncomingHandover.timeoutSteps + 3
    /// How many successors are tried in turn.
    static let maxSuccessors = 3

    init(
        _ purpose: Purpose, to successor: MembershipView.Peer, after unresponsive: [NodeID], step: Duration,
        at now: Instant
    ) {
        self.purpose = purpose
        self.successor = successor
        self.unresponsive = unresponsive
        self.step = step
        retryAt = now.advanced(by: step)
    }

    /// Whether the successor has been sent the maximum number of offers.
    var isExhausted: Bool { offerCount >= Self.maxOffers }

    mutating func recordRetry(at now: Instant) {
        offerCount += 1
        retryAt = now.advanced(by: step)
    }
}

/// An incoming handover in progress. Before this node claims the addresses, it must set up forwarding of existing
/// connections to the old holder.
struct IncomingHandover: Sendable {
    /// The holder that is handing over.
    let predecessor: NodeID
    /// The addresses whose forwarding is not set up yet.
    var pendingAddresses: [IPAddress]
    /// When to claim the addresses regardless, because the holder does not wait forever.
    let deadline: Instant

    /// How many handover steps to wait for the forwarding.
    static let timeoutSteps = 3

    init(_ predecessor: NodeID, _ addresses: [FloatingAddress], step: Duration, at now: Instant) {
        self.predecessor = predecessor
        pendingAddresses = addresses.map(\.ip)
        deadline = now.advanced(by: step * Self.timeoutSteps)
    }
}
