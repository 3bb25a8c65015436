internal import WebServer
internal import Wire

/// Sends this node's TLS session ticket key to its peers: when it is new, when the members change, and now and then in
/// case a datagram was lost.
struct TicketKeySender {
    private var sent: (key: [UInt8], membershipRevision: UInt32, at: Instant)?

    private static let resendInterval = Duration.seconds(30)

    /// Returns the key if it is due to be sent.
    mutating func takeDueKey(membershipRevision: UInt32, at now: Instant) -> [UInt8]? {
        guard let key = SessionTicketKeys.shared.ownKey() else {
            sent = nil
            return nil
        }
        if let sent, sent.key == key, sent.membershipRevision == membershipRevision,
            now < sent.at.advanced(by: Self.resendInterval)
        {
            return nil
        }
        sent = (key, membershipRevision, now)
        return key
    }
}
