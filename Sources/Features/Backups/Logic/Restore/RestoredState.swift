public import ClusterState
public import Releases
public import Wire

/// The apps' state of one node of a backup, on its way to a node of this cluster. It is a shared record.
///
/// The folders are tars in a release of `AppSite.restoredState`, which every node fetches. So they can wait for a node
/// that joins later, and outlive the node that ran the restore.
public struct RestoredState: Hashable, Sendable {
    /// The node of the backup.
    public let source: NodeID
    /// That node's name.
    public let name: String
    /// The apps, sorted.
    public let apps: [String]
    /// The total size of the tars.
    public let bytes: UInt64
    /// The release with the tars.
    public var release: ReleaseID?
    /// The node that gets them; nil while they wait for one.
    public private(set) var target: NodeID?
    /// The nodes that were members when it began to wait. Only a person can give it to one of them.
    public private(set) var knownNodes: [NodeID] = []
    /// Counts the assignments, so that a node tries again if it is chosen again.
    public private(set) var attempt: UInt32 = 0
    /// Whether the target has installed the folders.
    public var isInstalled = false
    /// Why the target can't install them, in at most 255 bytes.
    public var problem: String?
    /// The IDs of the `CardState` records of vanished state that this brings back.
    public var losses: [NodeID] = []

    /// Creates a state that has no target yet.
    public init(source: NodeID, name: String, apps: [String], bytes: UInt64) {
        (self.source, self.name, self.apps, self.bytes) = (source, name, apps, bytes)
    }

    /// The key of the record.
    public var key: RecordKey<RestoredState> { RecordKey("\(source)") }

    /// Returns the path of an app's tar in the release.
    public func path(of app: String) -> String { "\(source)/\(app).tar" }

    /// Gives the state to a node. For nil, it waits for a node that isn't among `members`.
    public mutating func assign(to node: NodeID?, members: [NodeID] = []) {
        (target, knownNodes) = (node, node == nil ? members.sorted() : [])
        (attempt, isInstalled, problem) = (attempt &+ 1, false, nil)
    }
}

extension RestoredState: RecordValue {
    /// The first word of the records' names.
    public static let kind = "restored-state"

    /// Decodes a state.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        (source, name, bytes) = (try reader.readNodeID(), try reader.readString(), try reader.readInteger())
        var apps: [String] = []
        for _ in 0..<(try reader.readInteger(UInt16.self)) { apps.append(try reader.readString()) }
        guard apps.allSatisfy(DataFolderEntry.isAppName) else { throw .badValue }
        self.apps = apps
        release = ReleaseID(try reader.readString())
        target = try reader.readOptional { (reader) throws(DecodeError) in try reader.readNodeID() }
        for _ in 0..<(try reader.readInteger(UInt16.self)) { knownNodes.append(try reader.readNodeID()) }
        (attempt, isInstalled) = (try reader.readInteger(), try reader.readInteger(UInt8.self) != 0)
        problem = try reader.readOptional { (reader) throws(DecodeError) in try reader.readString() }
        // An earlier version's record ends here.
        for _ in 0..<((try? reader.readInteger(UInt16.self)) ?? 0) { losses.append(try reader.readNodeID()) }
    }

    /// Encodes the state.
    public func write(to writer: inout ByteWriter) {
        writer.writeNodeID(source)
        writer.writeString(name)
        writer.writeInteger(bytes)
        writer.writeInteger(UInt16(clamping: apps.count))
        for app in apps { writer.writeString(app) }
        writer.writeString(release?.description ?? "")
        writer.writeOptional(target) { $0.writeNodeID($1) }
        writer.writeInteger(UInt16(clamping: knownNodes.count))
        for node in knownNodes { writer.writeNodeID(node) }
        writer.writeInteger(attempt)
        writer.writeInteger(UInt8(isInstalled ? 1 : 0))
        writer.writeOptional(problem) { $0.writeString($1) }
        writer.writeInteger(UInt16(clamping: losses.count))
        for loss in losses { writer.writeNodeID(loss) }
    }
}

extension SharedRecords {
    /// The apps' state of the last restore, sorted by name; empty once all of it is installed.
    public var restoredStates: [RestoredState] {
        values(of: RestoredState.self).values.sorted { ($0.name, $0.source) < ($1.name, $1.source) }
    }
}
