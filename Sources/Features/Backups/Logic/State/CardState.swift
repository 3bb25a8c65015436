public import ClusterState
public import Wire

/// The shared record of which apps have state on a node's card.
///
/// It outlasts the node, until that state is restored or the owner gives it up. State that has vanished from a member's
/// card moves to a record under a random ID, which all versions treat like a card that has left.
public struct CardState: RecordValue {
    /// The first word of the records' names.
    public static let kind = "card-state"

    /// The node's name. Untrusted text.
    public let name: String
    /// The ID of each app's state folder; empty if it is unknown.
    public let folders: [String: String]
    /// The node from whose card the state has vanished; nil in a card's own record.
    public let origin: NodeID?

    /// The apps, sorted.
    public var apps: [String] { folders.keys.sorted() }

    /// Creates a record; nil without folders.
    public init?(name: String, folders: [String: String], origin: NodeID? = nil) {
        guard !folders.isEmpty else { return nil }
        let apps = Set(folders.keys.sorted().prefix(Int(UInt8.max)))
        (self.name, self.folders, self.origin) = (name, folders.filter { apps.contains($0.key) }, origin)
    }

    /// Creates a record without folder IDs; nil without apps.
    public init?(name: String, apps: some Sequence<String>) {
        self.init(name: name, folders: Dictionary(apps.map { ($0, "") }) { $1 })
    }

    func removing(_ apps: [String]) -> Self? {
        Self(name: name, folders: folders.filter { !apps.contains($0.key) }, origin: origin)
    }

    /// The key of a node's record.
    public static func key(_ node: NodeID) -> RecordKey<Self> { RecordKey("\(node)") }

    /// Decodes a record.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        name = try reader.readString()
        var apps: [String] = []
        for _ in 0..<(try reader.readInteger(UInt8.self)) { apps.append(try reader.readString()) }
        guard !apps.isEmpty, apps.allSatisfy(DataFolderEntry.isAppName) else { throw .badValue }
        // An earlier version's record ends here.
        var folders: [String: String] = [:]
        for app in apps { folders[app] = (try? reader.readString()) ?? "" }
        self.folders = folders
        origin = try? reader.readOptional { (reader) throws(DecodeError) in try reader.readNodeID() }
    }

    /// Encodes the record.
    public func write(to writer: inout ByteWriter) {
        writer.writeString(name)
        writer.writeInteger(UInt8(apps.count))
        for app in apps { writer.writeString(app) }
        for app in apps { writer.writeString(folders[app] ?? "") }
        writer.writeOptional(origin) { $0.writeNodeID($1) }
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
