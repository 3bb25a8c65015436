public import Wire

/// Decides when a node sends its TLS session ticket key to its peers: when it is new, when the members change, and
/// periodically in case a datagram was lost.
public struct TicketKeySchedule: Sendable {
    private var sent: (key: [UInt8], membershipRevision: UInt32, at: Instant)?

    static let resendInterval = Duration.seconds(30)

    /// Creates a schedule that has sent nothing.
    public init() {}

    /// Returns whether the key is due, and if so, records it as sent.
    public mutating func takeIfDue(_ key: [UInt8], membershipRevision: UInt32, at now: Instant) -> Bool {
        if let sent, sent.key == key, sent.membershipRevision == membershipRevision,
            now < sent.at.advanced(by: Self.resendInterval)
        {
            return false
        }
        sent = (key, membershipRevision, now)
        return true
    }
}
