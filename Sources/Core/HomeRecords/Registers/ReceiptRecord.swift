package import ClusterState
package import Wire

/// The receipt of a token or a release, as a shared record. Those are stored in the same file.
package struct ReceiptRecord: RecordValue {
    package static let kind = "home-receipt"
    package static let isMultipart = false
    package static let isOrderedByTime = true

    package let key: SyncKey
    var receipt: SyncReceipt
    /// Whether the value is a program that this home has taken back because it doesn't start here.
    var isRejected = false

    package init(_ key: SyncKey, _ receipt: SyncReceipt) { (self.key, self.receipt) = (key, receipt) }

    package init(from reader: inout ByteReader) throws(DecodeError) {
        guard let key = try reader.readSyncKey(), key.setting == nil else { throw .badValue }
        (self.key, receipt) = (key, try reader.readSyncReceipt(of: key))
        isRejected = try reader.readInteger(UInt8.self) != 0
        reader.readOrder(into: &receipt)
    }

    package func write(to writer: inout ByteWriter) {
        writer.writeSyncKey(key)
        writer.writeSyncReceipt(receipt)
        writer.writeInteger(UInt8(isRejected ? 1 : 0))
        writer.writeOrder(of: receipt)
    }

    /// Returns the record's key. Host names are too long for it, so it is a hash.
    package static func recordKey(_ key: SyncKey) -> RecordKey<ReceiptRecord> {
        var writer = ByteWriter()
        writer.writeSyncKey(key)
        return RecordKey(String(Checksum64.of(writer.bytes), radix: 16))
    }
}
