public import ClusterState
public import Wire

/// The shared record of the state folders that the owner has asked a node to delete. The node removes it when done.
public struct StateDeletion: RecordValue {
    /// The first word of the records' names.
    public static let kind = "state-deletion"

    /// The apps.
    public private(set) var apps: [String] = []

    private init(apps: [String]) { self.apps = apps }

    /// The key of a node's record.
    public static func key(_ node: NodeID) -> RecordKey<Self> { RecordKey("\(node)") }

    /// Adds an app to a node's record, or takes it out.
    public static func set(_ app: String, isPending: Bool, on node: NodeID, in replica: inout RecordReplica) {
        let apps = (replica.records[key(node)]?.apps ?? []).filter { $0 != app } + (isPending ? [app] : [])
        replica.write(apps.isEmpty ? nil : Self(apps: apps), to: key(node))
    }

    /// Decodes a record.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        for _ in 0..<(try reader.readInteger(UInt16.self)) { apps.append(try reader.readString()) }
        guard apps.allSatisfy(DataFolderEntry.isAppName) else { throw .badValue }
    }

    /// Encodes the record.
    public func write(to writer: inout ByteWriter) {
        writer.writeInteger(UInt16(clamping: apps.count))
        for app in apps { writer.writeString(app) }
    }
}
