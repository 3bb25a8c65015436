internal import Wire

/// Says that a backup was restored in this cluster. A new cluster then no longer gives way to another one in pairing,
/// which would discard the restored records.
struct RestoreMark: RecordValue {
    static let kind = "restored"
    static let isMultipart = false
    static let key = RecordKey<RestoreMark>("cluster")

    init() {}

    init(from reader: inout ByteReader) {}

    func write(to writer: inout ByteWriter) {}
}

extension SharedRecords {
    /// Whether a backup was restored in this cluster.
    public var isRestored: Bool { self[RestoreMark.key] != nil }
}

extension RecordReplica {
    /// Records on every node that a backup was restored.
    public mutating func markRestored() { write(RestoreMark(), to: RestoreMark.key) }
}
