internal import ClusterState
internal import Wire

/// The receipt of a token or a release, as a shared record. Those are stored in the same file.
struct ReceiptRecord: RecordValue {
    static let kind = "home-receipt"
    static let isMultipart = false
    static let isOrderedByTime = true

    let key: SyncKey
    var receipt: SyncReceipt
    /// Whether the value is a program that this home has taken back because it doesn't start here.
    var isRejected = false

    init(_ key: SyncKey, _ receipt: SyncReceipt) { (self.key, self.receipt) = (key, receipt) }

    init(from reader: inout ByteReader) throws(DecodeError) {
        guard let key = try reader.readSyncKey(), key.setting == nil else { throw .badValue }
        (self.key, receipt) = (key, try reader.readSyncReceipt(of: key))
        isRejected = try reader.readInteger(UInt8.self) != 0
        reader.readOrder(into: &receipt)
    }

    func write(to writer: inout ByteWriter) {
        writer.writeSyncKey(key)
        writer.writeSyncReceipt(receipt)
        writer.writeInteger(UInt8(isRejected ? 1 : 0))
        writer.writeOrder(of: receipt)
    }

    /// Returns the record's key. Host names are too long for it, so it is a hash.
    static func recordKey(_ key: SyncKey) -> RecordKey<ReceiptRecord> {
        var writer = ByteWriter()
        writer.writeSyncKey(key)
        return RecordKey(String(Checksum64.of(writer.bytes), radix: 16))
    }
}
