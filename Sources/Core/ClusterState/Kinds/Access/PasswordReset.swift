internal import Wire

/// A change of the admin password that gets its place in the order before it is applied, for write-ahead logging.
///
/// Applying it is idempotent, and never replaces a later password.
public struct PasswordReset: Hashable, Sendable {
    private let record: SharedRecord

    /// Stamps the change without applying it; nil if there are too many records.
    public init?(_ password: DashboardPassword, after replica: RecordReplica) {
        var copy = replica
        guard copy.setPassword(password, for: .admin, source: .owner),
            let record = copy.records.all.first(where: { $0.name == DashboardPassword.key(.admin).name })
        else { return nil }
        self.record = record
    }

    /// Parses ``text``; nil if it is damaged.
    public init?(text: String) {
        var reader = ByteReader(hiddenValue: text)
        guard let record = try? reader.readRecord(), (try? reader.readInteger(UInt64.self)) == record.digest else {
            return nil
        }
        self.record = record
    }

    /// The record and its checksum, as one word. It is a secret.
    public var text: String {
        var writer = ByteWriter()
        writer.writeRecord(record)
        writer.writeInteger(record.digest)
        return writer.hiddenValue
    }

    /// Sets the password on every node, unless there is a later one.
    public func apply(to replica: inout RecordReplica) {
        let earlier = replica.records
        replica.establishOrigin()
        if replica.insert(record) { replica.recordLostPasswords(since: earlier) }
    }

    /// Whether the records have this change or a later one.
    public func isSettled(in records: SharedRecords) -> Bool {
        records.version(of: record.name).map { $0 >= record.version } ?? false
    }
}
