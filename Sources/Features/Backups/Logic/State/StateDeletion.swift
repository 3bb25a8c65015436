public import ClusterState
public import Wire

/// The shared record of the state folders that the owner has asked a node to delete. The node removes it when done.
public struct StateDeletion: RecordValue {
    /// The first word of the records' names.
    public static let kind = "state-deletion"

    /// The highest release number of each app's program at the time of the request. A later release cancels it.
    public private(set) var apps: [String: UInt64] = [:]

    private init(apps: [String: UInt64]) { self.apps = apps }

    /// The key of a node's record.
    public static func key(_ node: NodeID) -> RecordKey<Self> { RecordKey("\(node)") }

    /// Adds an app to a node's record, or takes it out if `lastRelease` is nil.
    public static func set(_ app: String, lastRelease: UInt64?, on node: NodeID, in replica: inout RecordReplica) {
        var apps = replica.records[key(node)]?.apps ?? [:]
        apps[app] = lastRelease
        replica.write(apps.isEmpty ? nil : Self(apps: apps), to: key(node))
    }

    /// Decodes a record.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        for _ in 0..<(try reader.readInteger(UInt16.self)) {
            let app = try reader.readString()
            apps[app] = try reader.readInteger(UInt64.self)
        }
        guard apps.keys.allSatisfy(DataFolderEntry.isAppName) else { throw .badValue }
    }

    /// Encodes the record.
    public func write(to writer: inout ByteWriter) {
        writer.writeInteger(UInt16(clamping: apps.count))
        for (app, lastRelease) in apps.sorted(by: <) {
            writer.writeString(app)
            writer.writeInteger(lastRelease)
        }
    }
}
