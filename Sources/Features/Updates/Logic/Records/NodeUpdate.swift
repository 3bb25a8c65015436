internal import ClusterState
internal import Wire

/// One node's system and its progress. Only that node writes the record. A node without one takes no part.
struct NodeUpdate: RecordValue {
    static let kind = "update-node"
    static let isMultipart = false

    /// The old and the new system read each other's records, so the cases and their numbers can't change.
    enum Phase: UInt8, CaseIterable {
        case idle, fetching
        /// A task has failed, and is repeated after a backoff.
        case delayed
        case ready, draining, installing, restarting, checking, soaking, reverting, failed

        /// Whether the node has claimed the turn, or still uses it.
        var isOut: Bool { self == .draining || self == .installing || isInTrial }
        /// Whether the other slot may be running.
        var isInTrial: Bool { self == .restarting || isJudged || self == .reverting }
        var isJudged: Bool { self == .checking || self == .soaking }
    }

    /// Nil if the node isn't a card.
    var system: SlotStatus?
    var phase = Phase.idle
    /// The plan that `phase` belongs to.
    var plan: UInt64 = 0
    /// Set while `phase.isOut`.
    var trial: Trial?
    /// The running task's progress, in steps of ten percent, because every write reaches every card.
    var percent: UInt8 = 0
    /// Why the node is delayed, reverts or has failed. Empty if it reverts because the owner has asked.
    var problem = ""

    var hasFailed: Bool { phase == .failed || phase == .reverting && !problem.isEmpty }

    static func key(_ node: NodeID) -> RecordKey<NodeUpdate> { RecordKey("\(node)") }

    init(system: SlotStatus?) { self.system = system }

    init(from reader: inout ByteReader) throws(DecodeError) {
        system = try reader.readOptional(SlotStatus.init(from:))
        phase = try reader.readCase()
        plan = try reader.readInteger()
        trial = try reader.readOptional(Trial.init(from:))
        percent = min(try reader.readInteger(), 100)
        problem = try reader.readString()
    }

    func write(to writer: inout ByteWriter) {
        writer.writeOptional(system) { $1.write(to: &$0) }
        writer.writeInteger(phase.rawValue)
        writer.writeInteger(plan)
        writer.writeOptional(trial) { $1.write(to: &$0) }
        writer.writeInteger(percent)
        writer.writeString(problem)
    }
}

/// What a node notes before it starts the other slot, for the system in that slot and for the judges.
struct Trial: Hashable, Sendable {
    static let maxAppCount = 48

    /// Who decides. It is fixed before the restart: a system without a network would find itself alone.
    enum Referee: UInt8 {
        case neighbours
        /// The node itself, but it must see another node.
        case itselfWithPeers
        case itself
    }

    let version: SystemVersion
    let isRollback: Bool
    let referee: Referee
    /// Hashes of the names of the apps that were healthy on the node.
    let apps: [UInt32]
    /// How often the daemon has started in this trial. An approval counts for one start only.
    var starts: UInt8 = 0

    init(version: SystemVersion, isRollback: Bool, referee: Referee, healthyApps: Set<String>) {
        (self.version, self.isRollback, self.referee) = (version, isRollback, referee)
        apps = healthyApps.sorted().prefix(Self.maxAppCount).map(Self.hash)
    }

    init(from reader: inout ByteReader) throws(DecodeError) {
        version = try SystemVersion(from: &reader)
        isRollback = try reader.readFlag()
        referee = try reader.readCase()
        apps = try reader.readList(limit: Self.maxAppCount) { (reader) throws(DecodeError) in try reader.readInteger() }
        starts = try reader.readInteger()
    }

    func write(to writer: inout ByteWriter) {
        writer.writeString(version.text)
        writer.writeFlag(isRollback)
        writer.writeInteger(referee.rawValue)
        writer.writeList(apps) { $0.writeInteger($1) }
        writer.writeInteger(starts)
    }

    func wasHealthy(_ app: String) -> Bool { apps.contains(Self.hash(app)) }

    private static func hash(_ app: String) -> UInt32 { UInt32(truncatingIfNeeded: Checksum64.of(Array(app.utf8))) }
}
