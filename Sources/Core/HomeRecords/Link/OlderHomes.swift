public import ClusterState
public import Wire

/// The linked homes that can't keep pages closed, as a shared record, so that every node can refuse a rollback.
public struct OlderHomes: RecordValue {
    /// The first word of the record's name.
    public static let kind = "home-older"
    /// The key of the only record.
    public static let key = RecordKey<OlderHomes>("all")

    /// The homes' IDs.
    public private(set) var homes: [HomeID] = []

    /// Creates the record; nil if it would be empty. A home without a current state stays as it is in `previous`.
    public init?(among linked: [HomeID], states: [HomeID: SyncState], previous: OlderHomes?) {
        let known = previous?.homes ?? []
        homes = linked.sorted().filter { home in states[home].map { !$0.keepsPagesClosed } ?? known.contains(home) }
        if homes.isEmpty { return nil }
    }

    /// Decodes the record.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        for _ in 0..<(try reader.readInteger(UInt8.self)) { homes.append(HomeID(try reader.readInteger())) }
    }

    /// Encodes the record.
    public func write(to writer: inout ByteWriter) {
        writer.writeInteger(UInt8(clamping: homes.count))
        for home in homes { writer.writeInteger(home.value) }
    }
}
