public import Wire

/// The SYNs that were forwarded to other nodes and aren't answered yet, according to a ``ForwardedSYNLog``.
public struct PendingSYNs: Sendable {
    private struct Entry {
        let syn: TCPSegment
        let node: IPAddress
        let readAt: Instant
    }

    /// By the client's address and port.
    private var entries: [SocketAddress: Entry] = [:]

    /// An older SYN may already have been retransmitted, and been accepted by another node.
    static let maxAge = Duration.milliseconds(750)

    /// Creates an empty set.
    public init() {}

    /// Applies the reports of one read, and forgets the old SYNs.
    public mutating func record(_ events: [ForwardedSYNLog.Event], at now: Instant) {
        entries = entries.filter { now < $0.value.readAt.advanced(by: Self.maxAge) }
        var isComplete = true
        for event in events {
            switch event {
            case .forwarded(let syn, let node): entries[syn.source] = Entry(syn: syn, node: node, readAt: now)
            case .answered(let segment): entries[segment.source] = nil
            case .overflow: isComplete = false
            }
        }
        // A dropped report may have been an answer. The kernel reports an overflow before the messages that preceded it.
        if !isComplete { entries = [:] }
    }

    /// Removes and returns the SYNs that were forwarded to one of these addresses.
    public mutating func take(forwardedTo addresses: [IPAddress]) -> [TCPSegment] {
        let taken = entries.values.filter { addresses.contains($0.node) }.map(\.syn)
        for syn in taken { entries[syn.source] = nil }
        return taken
    }
}
