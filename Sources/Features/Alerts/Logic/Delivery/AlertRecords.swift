internal import Alerting
internal import ClusterState
internal import Wire

/// The shared record of a raised alert: the targets that have got it, and not yet its resolution.
///
/// It is written after a delivery, so a node without a network records nothing.
struct AlertReceipt: RecordValue {
    /// The first word of the records' names.
    static let kind = "alert"
    /// The value fits into one record.
    static let isMultipart = false

    /// The names of the targets, sorted.
    let targets: [String]

    /// Creates a receipt for at most ``AlertTarget/maxCount`` targets.
    init(targets: some Sequence<String>) {
        self.targets = Array(Set(targets).sorted().prefix(AlertTarget.maxCount))
    }

    /// Decodes a receipt.
    init(from reader: inout ByteReader) throws(DecodeError) {
        var targets: [String] = []
        for _ in 0..<(try reader.readInteger(UInt8.self)) { targets.append(try reader.readString()) }
        self.init(targets: targets)
    }

    /// Encodes the receipt.
    func write(to writer: inout ByteWriter) {
        writer.writeInteger(UInt8(targets.count))
        for target in targets { writer.writeString(target) }
    }
}

/// The shared record of a target that doesn't take its messages, so that every node can show it. Its ID is the
/// target's name.
struct DeliveryFailure: RecordValue {
    /// The first word of the records' names.
    static let kind = "alert-failure"
    /// The value fits into one record.
    static let isMultipart = false

    /// Why the last attempt failed and what to do, in full sentences and at most 255 bytes.
    let reason: String

    /// Creates a failure.
    init(_ reason: String) { self.reason = reason }

    /// Decodes a failure.
    init(from reader: inout ByteReader) throws(DecodeError) { reason = try reader.readString() }

    /// Encodes the failure.
    func write(to writer: inout ByteWriter) { writer.writeString(reason) }
}

/// All records of alerting.
struct AlertLedger: Hashable, Sendable {
    /// The targets that know of each alert, by the ID of its record.
    private var receipts: [String: Set<String>] = [:]
    /// Why each failing target fails, by its name.
    var failures: [String: String] = [:]

    /// Creates an empty ledger.
    init() {}

    /// Reads the ledger from the shared records.
    init(_ records: SharedRecords) {
        for (key, receipt) in records.values(of: AlertReceipt.self) { receipts[key.id] = Set(receipt.targets) }
        for (key, failure) in records.values(of: DeliveryFailure.self) { failures[key.id] = failure.reason }
    }

    /// Writes what differs from `old`, so that concurrent changes of other records stay.
    func write(changesSince old: AlertLedger, to replica: inout RecordReplica) {
        for id in Set(receipts.keys).union(old.receipts.keys).sorted() where receipts[id] != old.receipts[id] {
            replica.write(receipts[id].map { AlertReceipt(targets: $0) }, to: RecordKey(id))
        }
        for id in Set(failures.keys).union(old.failures.keys).sorted() where failures[id] != old.failures[id] {
            replica.write(failures[id].map { DeliveryFailure($0) }, to: RecordKey(id))
        }
    }

    /// The targets that know that the subject fails.
    subscript(subject: AlertSubject) -> Set<String> {
        get { receipts.isEmpty ? [] : receipts[subject.recordID] ?? [] }
        set { receipts[subject.recordID] = newValue.isEmpty ? nil : newValue }
    }

    /// The subjects that have a receipt, sorted. Kinds of a newer version are left out.
    var subjects: [AlertSubject] {
        receipts.keys.compactMap { id in
            let kind = id.prefix { $0 != " " }
            return Condition.Code(rawValue: String(kind)).map {
                AlertSubject($0, String(id.dropFirst(kind.count + 1)))
            }
        }.sorted()
    }
}
