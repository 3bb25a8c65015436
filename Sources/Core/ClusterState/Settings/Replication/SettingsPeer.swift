public import Wire

/// Another member that is present, as membership reports it.
public struct SettingsMember: Hashable, Sendable {
    /// The node and its current run.
    public let session: Session
    /// Whether the member responds. A suspect member is not waited for.
    public var isAlive: Bool
    /// Whether the member can serve the site.
    public var isServing: Bool
    /// Nil if the member has cluster settings. For an older version, the hash of its private pages, or 0 for none.
    public var legacyProtectionHash: UInt32?

    /// Creates a member.
    public init(_ session: Session, isAlive: Bool = true, isServing: Bool = true, legacyProtectionHash: UInt32? = nil) {
        (self.session, self.isAlive, self.isServing) = (session, isAlive, isServing)
        self.legacyProtectionHash = legacyProtectionHash
    }
}

/// This node's view of a peer that has cluster settings, and the reliable exchange of statuses with it.
struct SettingsPeer: Sendable {
    var member: SettingsMember
    /// When the peer's session was first seen.
    var firstSeen: Instant
    /// The peer's latest status; nil until the first one arrives.
    private(set) var status: SettingsStatus?
    /// The status that the peer should have from this node.
    var outgoing = SettingsStatus()
    /// Since when the peer has had a state that this node hasn't committed.
    var aheadSince: Instant?
    /// Since when the peer has had the same digest, and this node another one.
    var differsSince: (digest: UInt64?, time: Instant)?
    /// Whether that has lasted for longer than a change takes.
    var isLagging = false
    /// Since when the peer's settings have had another origin.
    var divergedSince: Instant?
    /// Whether the peer has had another origin in the same cluster, which delays the first exchange.
    var hadOtherOrigin = false
    /// The digest of the peer's proposal that the daemon is checking or has checked.
    var checkStarted: UInt64 = 0
    /// Whether site messages were held back since the peer last had this node's settings.
    var hasMissedSiteMessages = false

    private var sent: SettingsStatus?
    private var sequence: UInt32 = 0
    private var ackedSequence: UInt32 = 0
    private var receivedSequence: UInt32 = 0
    private var backoff = Backoff(from: .milliseconds(40), to: .milliseconds(640))
    /// When to send or retransmit the status; nil if nothing is pending.
    private(set) var sendAt: Instant?

    init(_ member: SettingsMember, at now: Instant) { (self.member, firstSeen) = (member, now) }

    var id: NodeID { member.session.node }

    /// Whether the peer has acknowledged `outgoing`.
    var isAcknowledged: Bool { sent == outgoing && ackedSequence >= sequence }

    mutating func receive(_ new: SettingsStatus, sequence: UInt32, ack: UInt32, wantsAck: Bool, at now: Instant) {
        ackedSequence = max(ackedSequence, ack)
        // The peer has forgotten this node's status, because it took this node for dead.
        if ack == 0, sequence > receivedSequence, ackedSequence > 0 { sent = nil }
        if sequence > receivedSequence { (receivedSequence, status) = (sequence, new) }
        if wantsAck { sendAt = now }
    }

    /// Returns the status message if `outgoing` has changed, or an acknowledgement or a retransmission is due.
    /// - Parameter counter: The last sequence number of this run. All peers share it, so that it also increases for a
    ///   peer that was taken for dead.
    mutating func takeMessage(counter: inout UInt32, at now: Instant) -> SettingsMessage? {
        if sent != outgoing {
            counter &+= 1
            (sent, sequence, sendAt) = (outgoing, counter, now)
            backoff.reset()
        }
        guard let due = sendAt, due <= now else { return nil }
        let delay = backoff.next()
        sendAt = isAcknowledged ? nil : now.advanced(by: delay)
        return .status(outgoing, sequence: sequence, ack: receivedSequence, wantsAck: !isAcknowledged)
    }
}
