public import Wire

/// What is counted by itself: a copy of an app, one of its backups, or the line in front of them.
public struct UpstreamKey: Hashable, Sendable {
    /// The name of the app.
    public let app: String
    /// The node on which the copy runs. What is no copy has a small number here, which no node has.
    public let node: NodeID

    /// The copy on this node.
    public init(app: String, node: NodeID) { (self.app, self.node) = (app, node) }

    /// The requests that no copy has: they wait, or are turned away.
    public static func queue(of app: String) -> UpstreamKey { UpstreamKey(app: app, node: NodeID(high: 0, low: 0)) }

    /// All of the app together.
    public static func appTotal(_ app: String) -> UpstreamKey { UpstreamKey(app: app, node: NodeID(high: 0, low: 1)) }

    /// A server outside the cluster, by its place in the settings.
    public static func backup(_ index: Int, of app: String) -> UpstreamKey {
        UpstreamKey(app: app, node: NodeID(high: 0, low: UInt64(index + 2)))
    }
}

/// What the visitors of one node have got from one copy of an app: nodes tell each other, so that any of them knows the whole.
public struct UpstreamTraffic: Hashable, Sendable {
    /// Which copy.
    public var key: UpstreamKey
    /// How many requests it is answering for them.
    public var inFlight: UInt16 = 0
    /// How many that were at most in the last second.
    public var peak: UInt16 = 0
    /// What it has done for them in the last seconds (``SlidingWindow/recent``).
    public var recent = UpstreamMetrics()
    /// The same for the last hour.
    public var lastHour = UpstreamMetrics()

    /// A copy that has done nothing.
    public init(_ key: UpstreamKey) { self.key = key }

    /// So many bytes fit into a sealed datagram.
    private static let maxMessageSize = 1100

    /// The messages with all of these, each for one datagram.
    public static func encodeMessages(of traffic: [UpstreamTraffic]) -> [[UInt8]] {
        var messages: [[UInt8]] = []
        for entry in traffic.map(\.encoded) {
            if messages.last.map({ $0.count + entry.count > maxMessageSize }) ?? true { messages.append([0]) }
            messages[messages.count - 1][0] += 1
            messages[messages.count - 1] += entry
        }
        return messages
    }

    private var encoded: [UInt8] {
        var writer = ByteWriter(capacity: 256)
        writer.writeString(key.app)
        writer.writeNodeID(key.node)
        writer.writeInteger(inFlight)
        writer.writeInteger(peak)
        for list in [recent.counts, recent.latencies.counts, lastHour.counts, lastHour.latencies.counts] {
            writer.counts(list)
        }
        return writer.bytes
    }

    /// Reads a message. What a later version adds at its end is passed over.
    public static func decode(_ bytes: ArraySlice<UInt8>) throws(DecodeError) -> [UpstreamTraffic] {
        var reader = ByteReader(bytes)
        var traffic: [UpstreamTraffic] = []
        for _ in 0..<(try reader.readInteger(UInt8.self)) {
            var entry = UpstreamTraffic(UpstreamKey(app: try reader.readString(), node: try reader.readNodeID()))
            guard entry.key.app.utf8.count <= UpstreamReport.maxAppNameLength else { throw .badValue }
            (entry.inFlight, entry.peak) = (try reader.readInteger(), try reader.readInteger())
            try reader.counts(into: &entry.recent.counts)
            try reader.counts(into: &entry.recent.latencies.counts)
            try reader.counts(into: &entry.lastHour.counts)
            try reader.counts(into: &entry.lastHour.latencies.counts)
            traffic.append(entry)
        }
        return traffic
    }
}

extension ByteWriter {
    /// How many there are; then for each, how many bytes it needs, and those. Most are small.
    fileprivate mutating func counts(_ counts: [UInt64]) {
        writeInteger(UInt8(counts.count))
        for count in counts {
            let length = 8 - count.leadingZeroBitCount / 8
            writeInteger(UInt8(length))
            for byteIndex in (0..<length).reversed() {
                writeInteger(UInt8(truncatingIfNeeded: count >> (8 * byteIndex)))
            }
        }
    }
}

extension ByteReader {
    /// A later version may count more: that is passed over.
    fileprivate mutating func counts(into counts: inout [UInt64]) throws(DecodeError) {
        for index in 0..<Int(try readInteger(UInt8.self)) {
            let length = Int(try readInteger(UInt8.self))
            guard length <= 8 else { throw .badValue }
            let count = try readBytes(length).reduce(0) { $0 << 8 | UInt64($1) }
            if index < counts.count { counts[index] = count }
        }
    }
}
