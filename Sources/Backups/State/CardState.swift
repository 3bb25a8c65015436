public import ClusterState
public import Wire

/// The shared record of which apps have state on a node's card.
///
/// It outlasts the node, until that state is restored or the owner gives it up.
public struct CardState: RecordValue {
    /// The first word of the records' names.
    public static let kind = "card-state"

    /// The node's name. Untrusted text.
    public let name: String
    /// The apps, sorted.
    public let apps: [String]

    /// Creates a record; nil without apps.
    public init?(name: String, apps: some Sequence<String>) {
        (self.name, self.apps) = (name, Array(apps.sorted().prefix(Int(UInt8.max))))
        if self.apps.isEmpty { return nil }
    }

    /// The key of a node's record.
    public static func key(_ node: NodeID) -> RecordKey<Self> { RecordKey("\(node)") }

    /// Decodes a record.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        name = try reader.readString()
        var apps: [String] = []
        for _ in 0..<(try reader.readInteger(UInt8.self)) { apps.append(try reader.readString()) }
        guard !apps.isEmpty, apps.allSatisfy(DataFolderEntry.isAppName) else { throw .badValue }
        self.apps = apps
    }

    /// Encodes the record.
    public func write(to writer: inout ByteWriter) {
        writer.writeString(name)
        writer.writeInteger(UInt8(apps.count))
        for app in apps { writer.writeString(app) }
    }
}

extension SharedRecords {
    /// The cards that have apps' state, including those that have left the cluster, sorted by node ID.
    public var cardStates: [(node: NodeID, state: CardState)] {
        values(of: CardState.self).compactMap { key, state in NodeID(key.id).map { ($0, state) } }.sorted {
            $0.0 < $1.0
        }
    }
}
