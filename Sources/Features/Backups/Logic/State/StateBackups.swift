public import ClusterState
public import Wire

/// The shared record of the last nightly backups that have a card's state folders. Retention keeps them.
public struct StateBackups: RecordValue {
    /// The backups of one folder.
    private struct Entry: Hashable, Sendable {
        let app: String
        /// The last one with a complete copy.
        var last: NightlyName?
        /// The last one with a consistent copy. Until there is one, the last complete backup before this entry.
        var fallback: NightlyName?
    }

    /// The first word of the records' names.
    public static let kind = "state-backups"

    private var entries: [Entry] = []

    /// Creates the record after a nightly backup.
    /// - Parameters:
    ///   - ends: How the copies of the card's folders in `backup` ended, by app.
    ///   - lastComplete: The last earlier backup that lacked nothing. An older version may have made it.
    public init(
        of card: CardState, after backup: NightlyName, ends: [String: AppStateEnd], previous: Self?,
        lastComplete: NightlyName?
    ) {
        entries = card.apps.map { app in
            var entry = previous?.entries.first { $0.app == app } ?? Entry(app: app, fallback: lastComplete)
            guard let end = ends[app], end.problem == nil else { return entry }
            entry.last = backup
            if !end.hasChanged { entry.fallback = backup }
            return entry
        }
    }

    /// The key of a node's record.
    public static func key(_ node: NodeID) -> RecordKey<Self> { RecordKey("\(node)") }

    /// The backups that must not be deleted.
    public var pinned: [NightlyName] { entries.flatMap { [$0.last, $0.fallback] }.compactMap { $0 } }

    /// The last backup that has an app's folder.
    public func last(of app: String) -> NightlyName? { entries.first { $0.app == app }?.last }

    /// Decodes a record.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        for _ in 0..<(try reader.readInteger(UInt8.self)) {
            let (app, last, fallback) = (try reader.readString(), try reader.readString(), try reader.readString())
            entries.append(Entry(app: app, last: NightlyName(last), fallback: NightlyName(fallback)))
        }
    }

    /// Encodes the record.
    public func write(to writer: inout ByteWriter) {
        writer.writeInteger(UInt8(entries.count))
        for entry in entries {
            writer.writeString(entry.app)
            for name in [entry.last, entry.fallback] { writer.writeString(name?.description ?? "") }
        }
    }
}
