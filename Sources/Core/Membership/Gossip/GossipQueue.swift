import Wire

/// The queue of updates to disseminate, least often sent first (SWIM §4.1).
///
/// Only node IDs are queued. Each record is looked up when it is sent, so updates never go stale in the queue.
struct GossipQueue: Sendable {
    private struct Item: Sendable {
        let node: NodeID
        var transmissions: Int
        /// Breaks ties between equal transmission counts: newer updates go first.
        let sequence: UInt64
    }

    private static let maxConsecutiveSkips = 4

    private var items: [Item] = []
    private var sequence: UInt64 = 0

    var isEmpty: Bool { items.isEmpty }

    /// Queues an update about `node` and resets its transmission count.
    mutating func add(_ node: NodeID) {
        remove(node)
        sequence += 1
        items.insert(Item(node: node, transmissions: 0, sequence: sequence), at: 0)
    }

    mutating func remove(_ node: NodeID) { items.removeAll { $0.node == node } }

    /// Piggybacks as many updates as fit onto `packet`, and removes those that have reached `maxTransmissions`.
    ///
    /// `encode` returns the record, or nil if this receiver does not need it, which still counts as a transmission.
    /// Filling stops when several records in a row do not fit, so a long queue is not scanned for each packet.
    mutating func fill(_ packet: inout PacketBuilder, maxTransmissions: Int, encode: (NodeID) -> [UInt8]?) {
        guard !items.isEmpty else { return }
        var consecutiveSkips = 0
        for index in items.indices where consecutiveSkips < Self.maxConsecutiveSkips {
            if let record = encode(items[index].node), !packet.add(record) {
                consecutiveSkips += 1
                continue
            }
            consecutiveSkips = 0
            items[index].transmissions += 1
        }
        items.removeAll { $0.transmissions >= maxTransmissions }
        items.sort { ($0.transmissions, $1.sequence) < ($1.transmissions, $0.sequence) }
    }
}
