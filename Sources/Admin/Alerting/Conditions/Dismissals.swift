public import ClusterState
public import Wire

/// The advice that the owner has dismissed.
///
/// Older versions only know this list, which is one record. Of two concurrent lists one is lost, so each
/// `DismissalDecision` is applied on top of it.
public struct Dismissals: RecordValue {
    /// The first word of the record's name.
    public static let kind = "dismissed"
    /// The later decision wins.
    public static let isOrderedByTime = true
    /// The key of the only record of this kind.
    static let key = RecordKey<Dismissals>("advice")
    /// The max number of entries. The oldest make room.
    public static let maxCount = 100

    /// Oldest first. They are text, so that the codes of a newer version are kept.
    private var entries: [String] = []
    /// Whether an older version wrote the list. It records no decisions, so its list overrides them.
    private var isLegacy = false

    /// Creates an empty record.
    public init() {}

    /// Reads what is dismissed from the shared records.
    public init(_ records: SharedRecords) {
        self = records[Self.key] ?? Dismissals()
        guard !isLegacy else { return }
        let decisions = DismissalDecision.all(in: records)
        let decided = Set(decisions.map(\.entry))
        entries.removeAll(where: decided.contains)
        entries = (entries + decisions.filter(\.isDismissed).map(\.entry)).suffix(Self.maxCount)
    }

    /// Decodes the record.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        for _ in 0..<(try reader.readInteger(UInt8.self)) { entries.append(try reader.readString()) }
        isLegacy = (try? reader.readInteger(UInt8.self)) == nil
    }

    /// Encodes the record.
    public func write(to writer: inout ByteWriter) {
        writer.writeInteger(UInt8(entries.count))
        for entry in entries { writer.writeString(entry) }
        if !isLegacy { writer.writeInteger(UInt8(1)) }
    }

    /// Whether this advice is dismissed.
    public func contains(_ id: AlertSubject) -> Bool { entries.contains(id.recordID) }

    /// Dismisses advice on every node, or shows it again.
    public static func set(_ ids: [AlertSubject], isDismissed: Bool, in replica: inout RecordReplica) {
        var list = Dismissals(replica.records)
        let earlier = DismissalDecision.all(in: replica.records)
        if list.isLegacy {
            for var decision in earlier {
                decision.isDismissed = list.entries.contains(decision.entry)
                replica.write(decision, to: decision.key)
            }
            list.isLegacy = false
        }
        let sequence = (earlier.last?.sequence ?? 0) + 1
        for id in ids {
            let decision = DismissalDecision(id.recordID, isDismissed: isDismissed, sequence: sequence)
            replica.write(decision, to: decision.key)
            list.set(id, isDismissed: isDismissed)
        }
        replica.write(list, to: key)
        for old in DismissalDecision.all(in: replica.records).dropLast(maxCount) { replica.write(nil, to: old.key) }
    }

    mutating func set(_ id: AlertSubject, isDismissed: Bool) {
        entries = (entries.filter { $0 != id.recordID } + (isDismissed ? [id.recordID] : [])).suffix(Self.maxCount)
    }
}
