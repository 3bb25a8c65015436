/// Detects duplicates of a datagram that was sent by both broadcast and multicast.
///
/// Without this, a node that receives both would treat the second as a replay.
public struct DuplicateFilter: Sendable {
    /// The number of duplicates detected.
    public private(set) var duplicateCount: UInt64 = 0
    private var recent: [GossipSocket.Datagram] = []

    /// Duplicates arrive within microseconds of each other, so a short history is enough.
    private static let historySize = 8

    /// Creates an empty filter.
    public init() {}

    /// Records the datagram and returns whether it duplicates a recent one sent to a different destination address.
    ///
    /// The same bytes to the same destination are a retransmission or a replay, not a duplicate.
    public mutating func checkForDuplicate(_ datagram: GossipSocket.Datagram) -> Bool {
        let isDuplicate = recent.contains {
            $0.destination != datagram.destination && $0.source == datagram.source && $0.bytes == datagram.bytes
        }
        if recent.count == Self.historySize { recent.removeFirst() }
        recent.append(datagram)
        if isDuplicate { duplicateCount += 1 }
        return isDuplicate
    }
}
