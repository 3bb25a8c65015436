public import Wire

/// What is counted by itself: a copy of an app, one of its backups, or the line in front of them.
public struct CopyKey: Hashable, Sendable {
    /// The name of the app.
    public let app: String
    /// The node on which the copy runs. What is no copy has a small number here, which no node has.
    public let node: NodeID

    /// The copy on this node.
    public init(app: String, node: NodeID) { (self.app, self.node) = (app, node) }

    /// The requests that no copy has: they wait, or are turned away.
    public static func line(of app: String) -> CopyKey { CopyKey(app: app, node: NodeID(high: 0, low: 0)) }

    /// All of the app together.
    public static func whole(_ app: String) -> CopyKey { CopyKey(app: app, node: NodeID(high: 0, low: 1)) }

    /// A server outside the cluster, by its place in the settings.
    public static func backup(_ index: Int, of app: String) -> CopyKey {
        CopyKey(app: app, node: NodeID(high: 0, low: UInt64(index + 2)))
    }
}

/// What the visitors of one node have got from one copy of an app: nodes tell each other, so that any of them knows the whole.
public struct CopyTraffic: Hashable, Sendable {
    /// Which copy.
    public var key: CopyKey
    /// How many requests it is answering for them.
    public var underWay: UInt16 = 0
    /// How many that were at most in the last second.
    public var peak: UInt16 = 0
    /// What it has done for them in the last seconds (``SlidingSum/recent``).
    public var recent = CopyNumbers()
    /// The same for the last hour.
    public var hour = CopyNumbers()

    /// A copy that has done nothing.
    public init(_ key: CopyKey) { self.key = key }

    /// So many bytes fit into a sealed datagram.
    private static let room = 1100

    /// The messages with all of these, each for one datagram.
    public static func messages(of traffic: [CopyTraffic]) -> [[UInt8]] {
        var messages: [[UInt8]] = []
        for entry in traffic.map(\.bytes) {
            if messages.last.map({ $0.count + entry.count > room }) ?? true { messages.append([0]) }
            messages[messages.count - 1][0] += 1
            messages[messages.count - 1] += entry
        }
        return messages
    }

    private var bytes: [UInt8] {
        var writer = ByteWriter(capacity: 256)
        writer.string(key.app)
        writer.nodeID(key.node)
        writer.integer(underWay)
        writer.integer(peak)
        for list in [recent.counts, recent.latencies.counts, hour.counts, hour.latencies.counts] { writer.counts(list) }
        return writer.bytes
    }

    /// Reads a message. What a later version adds at its end is passed over.
    public static func decode(_ bytes: ArraySlice<UInt8>) throws(DecodeError) -> [CopyTraffic] {
        var reader = ByteReader(bytes)
        var traffic: [CopyTraffic] = []
        for _ in 0..<(try reader.integer(UInt8.self)) {
            var copy = CopyTraffic(CopyKey(app: try reader.string(), node: try reader.nodeID()))
            guard copy.key.app.utf8.count <= CopyReport.longestName else { throw .badValue }
            (copy.underWay, copy.peak) = (try reader.integer(), try reader.integer())
            try reader.counts(into: &copy.recent.counts)
            try reader.counts(into: &copy.recent.latencies.counts)
            try reader.counts(into: &copy.hour.counts)
            try reader.counts(into: &copy.hour.latencies.counts)
            traffic.append(copy)
        }
        return traffic
    }
}

extension ByteWriter {
    /// How many there are; then for each, how many bytes it needs, and those. Most are small.
    fileprivate mutating func counts(_ counts: [UInt64]) {
        integer(UInt8(counts.count))
        for count in counts {
            let length = 8 - count.leadingZeroBitCount / 8
            integer(UInt8(length))
            for place in (0..<length).reversed() { integer(UInt8(truncatingIfNeeded: count >> (8 * place))) }
        }
    }
}

extension ByteReader {
    /// A later version may count more: that is passed over.
    fileprivate mutating func counts(into counts: inout [UInt64]) throws(DecodeError) {
        for index in 0..<Int(try integer(UInt8.self)) {
            let length = Int(try integer(UInt8.self))
            guard length <= 8 else { throw .badValue }
            let count = try bytes(length).reduce(0) { $0 << 8 | UInt64($1) }
            if index < counts.count { counts[index] = count }
        }
    }
}
