public import Wire

/// Tells on one node whether invitations have expired, also if no clock is set.
///
/// Every node that saw an invitation being made measures its age with the monotonic clock. Any other node needs the wall
/// clock, and refuses the code without one.
public struct InvitationAges: Sendable {
    private var firstSeen: [String: (at: Instant, wasNew: Bool)] = [:]

    /// Creates the state of a node that has just started.
    public init() {}

    /// Records the current invitations.
    /// - Parameter areNew: Whether those that appear now were just made. False while the node catches up with its peers.
    public mutating func update(_ invitations: [Invitation], areNew: Bool, at now: Instant) {
        let entries = invitations.map { ($0.secret.id, firstSeen[$0.secret.id] ?? (at: now, wasNew: areNew)) }
        firstSeen = Dictionary(entries) { first, _ in first }
    }

    /// Returns why an invitation can't be used; nil if it can.
    /// - Parameter time: Seconds since 1970; 0 if the clock isn't set.
    public func refusal(of invitation: Invitation, at now: Instant, time: UInt64) -> JoinRefusal? {
        let (lifetime, hasDates) = (UInt64(invitation.lifetime), time != 0 && invitation.createdAt != 0)
        guard let seen = firstSeen[invitation.secret.id], seen.at.elapsedSeconds(to: now) < lifetime,
            !hasDates || time < invitation.createdAt + lifetime
        else { return .expired }
        return seen.wasNew || hasDates ? nil : .ageUnknown
    }
}
