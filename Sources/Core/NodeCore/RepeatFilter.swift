internal import Wire

/// Recognizes the advertisements and heartbeats that only repeat the previous one.
///
/// They make up nearly all of an idle node's input. Their handlers restart a timer, and reconciling the whole node after
/// each of them would cost more than everything else.
struct RepeatFilter: Sendable {
    private struct Key: Hashable {
        let sender: NodeID
        let kind: UInt8
    }

    var lastReconciledAt = Instant.zero
    private var lastMessages: [Key: (payload: [UInt8], at: Instant)] = [:]

    /// The maximum age of the previous message and of the last reconciliation.
    private static let maxAge = Duration.milliseconds(100)
    private static let maxMessages = 128

    /// Records a message whose handler has returned `actions`, and returns whether it needs no reconciliation.
    mutating func isRoutine(_ payload: [UInt8], from sender: NodeID, causing actions: [Action], at now: Instant) -> Bool
    {
        guard let kind = payload.first, kind == MessageKind.advertisement || kind == MessageKind.shareAnnouncement
        else { return false }
        if lastMessages.count >= Self.maxMessages { lastMessages.removeAll() }
        guard let last = lastMessages.updateValue((payload, now), forKey: Key(sender: sender, kind: kind)) else {
            return false
        }
        return last.payload == payload && now < min(last.at, lastReconciledAt).advanced(by: Self.maxAge)
            && actions.allSatisfy { if case .send = $0 { true } else { false } }
    }
}
