internal import ClusterState
internal import Wire

/// What one judge says about one node's trial.
struct Verdict: RecordValue {
    static let kind = "update-verdict"
    static let isMultipart = false

    enum Outcome: UInt8 {
        /// The node may get visitors.
        case passed
        /// The node may confirm its slot.
        case soaked
        case rejected
        /// The node has been gone for so long that nobody waits for it.
        case lost
        /// The last sample showed trouble. The node waits, whatever the other judges say.
        case doubted

        var isFailure: Bool { self == .rejected || self == .lost }
    }

    let subject: NodeID
    let judge: NodeID
    let plan: UInt64
    /// The ``Trial/starts`` that the judge has seen.
    let starts: UInt8
    let outcome: Outcome
    let reason: String

    var key: RecordKey<Verdict> { RecordKey("\(subject) \(judge.description.suffix(16))") }

    init(on probe: Probe, by judge: NodeID, _ outcome: Outcome, reason: String = "") {
        (subject, self.judge, plan, starts) = (probe.node, judge, probe.plan, probe.trial.starts)
        (self.outcome, self.reason) = (outcome, reason.clipped())
    }

    init(from reader: inout ByteReader) throws(DecodeError) {
        subject = try reader.readNodeID()
        judge = try reader.readNodeID()
        plan = try reader.readInteger()
        starts = try reader.readInteger()
        outcome = try reader.readCase()
        reason = try reader.readString()
    }

    func write(to writer: inout ByteWriter) {
        writer.writeNodeID(subject)
        writer.writeNodeID(judge)
        writer.writeInteger(plan)
        writer.writeInteger(starts)
        writer.writeInteger(outcome.rawValue)
        writer.writeString(reason)
    }
}
