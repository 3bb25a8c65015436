public import Wire

/// Identifies a statistics series: an app's upstream, one of its backups, its request queue, or its total.
public struct UpstreamKey: Hashable, Sendable {
    /// The name of the app.
    public let app: String
    /// The node that runs the upstream. Other series use small reserved IDs that no node has.
    public let node: NodeID

    /// Creates the key of the app's upstream on `node`.
    public init(app: String, node: NodeID) { (self.app, self.node) = (app, node) }

    /// The key for the app's queued and rejected requests.
    public static func queue(of app: String) -> UpstreamKey { UpstreamKey(app: app, node: NodeID(high: 0, low: 0)) }

    /// The key for the app as a whole.
    public static func appTotal(_ app: String) -> UpstreamKey { UpstreamKey(app: app, node: NodeID(high: 0, low: 1)) }

    /// The key for an external backup server, by its index in the settings.
    public static func backup(_ index: Int, of app: String) -> UpstreamKey {
        UpstreamKey(app: app, node: NodeID(high: 0, low: UInt64(index + 2)))
    }
}

/// The traffic from one node's clients to one upstream. Nodes exchange these, so that each knows the cluster's totals.
public struct UpstreamTraffic: Hashable, Sendable {
    /// The upstream that the traffic went to.
    public var key: UpstreamKey
    /// The number of in-flight requests.
    public var inFlight: UInt16 = 0
    /// The most in-flight requests in the last second.
    public var peakInFlight: UInt16 = 0
    /// The metrics of the last ten seconds (``SlidingWindow/recent``).
    public var recent = UpstreamMetrics()
    /// The metrics of the last hour.
    public var lastHour = UpstreamMetrics()

    /// Creates an entry without traffic.
    public init(_ key: UpstreamKey) { self.key = key }

    /// The payload bytes that fit into a sealed datagram.
    private static let maxMessageSize = 1100

    /// Encodes the entries into as many messages as needed, each fitting one datagram.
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
        writer.writeInteger(peakInFlight)
        for list in [recent.counts, recent.latencies.counts, lastHour.counts, lastHour.latencies.counts] {
            writer.writeCounts(list)
        }
        return writer.bytes
    }

    /// Decodes a message, ignoring trailing bytes that a newer version may add.
    public static func decode(_ bytes: ArraySlice<UInt8>) throws(DecodeError) -> [UpstreamTraffic] {
        var reader = ByteReader(bytes)
        var traffic: [UpstreamTraffic] = []
        for _ in 0..<(try reader.readInteger(UInt8.self)) {
            var entry = UpstreamTraffic(UpstreamKey(app: try reader.readString(), node: try reader.readNodeID()))
            guard entry.key.app.utf8.count <= UpstreamReport.maxAppNameLength else { throw .badValue }
            (entry.inFlight, entry.peakInFlight) = (try reader.readInteger(), try reader.readInteger())
            try reader.readCounts(into: &entry.recent.counts)
            try reader.readCounts(into: &entry.recent.latencies.counts)
            try reader.readCounts(into: &entry.lastHour.counts)
            try reader.readCounts(into: &entry.lastHour.latencies.counts)
            traffic.append(entry)
        }
        return traffic
    }
}

extension ByteWriter {
    /// Writes the number of counters, then each as a length byte and that many big-endian bytes. Most values are small.
    fileprivate mutating func writeCounts(_ counts: [UInt64]) {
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
    /// Reads a list of counters, ignoring extra ones from a newer version.
    fileprivate mutating func readCounts(into counts: inout [UInt64]) throws(DecodeError) {
        for index in 0..<Int(try readInteger(UInt8.self)) {
            let length = Int(try readInteger(UInt8.self))
            guard length <= 8 else { throw .badValue }
            let count = try readBytes(length).reduce(0) { $0 << 8 | UInt64($1) }
            if index < counts.count { counts[index] = count }
        }
    }
}
