internal import Wire

/// Identifies the latest release that a node has or is fetching.
public struct ReleaseMark: Hashable, Sendable {
    let number: UInt64
    let checksum: UInt64

    /// Creates a mark. The checksum tells apart releases with the same number. The default stands for no release.
    public init(number: UInt64 = 0, checksum: UInt64 = 0) { (self.number, self.checksum) = (number, checksum) }
}

/// What a node tells one peer about its settings. It is retransmitted until it is acknowledged.
struct SettingsStatus: Hashable, Sendable {
    /// Where a node is in a restart that a setting needs.
    enum Restart: UInt8, Hashable, Sendable { case notNeeded, waiting, running }

    /// The salt of the receiver's session. After a card is replaced, another node listens at the same address.
    var receiver: UInt64 = 0
    var lineage = Lineage.none
    /// The sender's committed state: its revision, digest and highest change number.
    var revision: UInt32 = 0
    var digest: UInt64 = 0
    var number: UInt64 = 0
    /// The receiver's latest revision that the sender has committed.
    var committedRevision: UInt32 = 0
    /// The receiver's latest revision that the sender has verified.
    var verifiedRevision: UInt32 = 0
    /// The seniority of the sender's offer; 0 if it has none, or waits for others.
    var seniority: UInt64 = 0
    /// The sender's latest release, if the committed state has that release's protections.
    var release = ReleaseMark()
    var restart = Restart.notNeeded
    /// The digest of the proposal that the receiver should check; 0 for none.
    var proposal: UInt64 = 0
    /// The digest of the receiver's proposal that the sender has checked; 0 for none.
    var checkedProposal: UInt64 = 0
    /// Why that check failed; nil if it passed.
    var objection: String?

    /// The max length of an objection or an undo reason, in Unicode scalars, so that a status fits into a datagram.
    static let maxReasonLength = 220
}

/// A message about settings, sent in a sealed datagram. The kind byte that `Node` prepends is not included.
enum SettingsMessage: Hashable, Sendable {
    /// `ack` is the latest sequence number that the sender has from the receiver.
    case status(SettingsStatus, sequence: UInt32, ack: UInt32, wantsAck: Bool)
    /// Asks for one window of the blob with this digest.
    case request(UInt64, first: UInt16)
    /// One chunk of the blob with this digest.
    case chunk(UInt64, index: UInt16, count: UInt16, [UInt8])

    private enum Code {
        static let status: UInt8 = 1
        static let request: UInt8 = 2
        static let chunk: UInt8 = 3
    }

    var encoded: [UInt8] {
        var writer = ByteWriter(capacity: 128)
        switch self {
        case .status(let status, let sequence, let ack, let wantsAck):
            writer.writeInteger(Code.status)
            for value in [sequence, ack, status.revision, status.committedRevision, status.verifiedRevision] {
                writer.writeInteger(value)
            }
            for value in [status.digest, status.number, status.seniority, status.proposal, status.checkedProposal] {
                writer.writeInteger(value)
            }
            for value in [status.receiver, status.release.number, status.release.checksum] {
                writer.writeInteger(value)
            }
            writer.writeLineage(status.lineage)
            writer.writeInteger(status.restart.rawValue)
            writer.writeOptional(status.objection) { $0.writeText($1) }
            writer.writeFlag(wantsAck)
        case .request(let digest, let first):
            writer.writeInteger(Code.request)
            writer.writeInteger(digest)
            writer.writeInteger(first)
        case .chunk(let digest, let index, let count, let bytes):
            writer.writeInteger(Code.chunk)
            writer.writeInteger(digest)
            for value in [index, count, UInt16(clamping: bytes.count)] { writer.writeInteger(value) }
            writer.writeBytes(bytes)
        }
        return writer.bytes
    }

    /// Decodes a message; nil for an unknown type. Trailing bytes come from a newer version and are ignored.
    init?(decoding bytes: ArraySlice<UInt8>) throws(DecodeError) {
        var reader = ByteReader(bytes)
        switch try reader.readInteger(UInt8.self) {
        case Code.status:
            let (sequence, ack) = (try reader.readInteger(UInt32.self), try reader.readInteger(UInt32.self))
            var status = SettingsStatus()
            status.revision = try reader.readInteger()
            (status.committedRevision, status.verifiedRevision) = (try reader.readInteger(), try reader.readInteger())
            (status.digest, status.number) = (try reader.readInteger(), try reader.readInteger())
            status.seniority = try reader.readInteger()
            (status.proposal, status.checkedProposal) = (try reader.readInteger(), try reader.readInteger())
            status.receiver = try reader.readInteger()
            status.release = ReleaseMark(number: try reader.readInteger(), checksum: try reader.readInteger())
            status.lineage = try reader.readLineage()
            status.restart = SettingsStatus.Restart(rawValue: try reader.readInteger()) ?? .notNeeded
            status.objection = try reader.readOptionalText()
            self = .status(status, sequence: sequence, ack: ack, wantsAck: try reader.readFlag())
        case Code.request: self = .request(try reader.readInteger(), first: try reader.readInteger())
        case Code.chunk:
            let digest = try reader.readInteger(UInt64.self)
            let (index, count) = (try reader.readInteger(UInt16.self), try reader.readInteger(UInt16.self))
            let length = try reader.readInteger(UInt16.self)
            self = .chunk(digest, index: index, count: count, Array(try reader.readBytes(Int(length))))
        default: return nil
        }
    }
}
