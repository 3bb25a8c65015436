public import ClusterState
internal import Wire

/// The decoded records of this target.
struct UpdateRecords: Sendable {
    /// The digest of the shared records that these were decoded from.
    let digest: UInt64
    let plan: UpdatePlan?
    let cancelledPlan: UInt64?
    let planWithDowntime: UInt64?
    let turn: UpdateTurn?
    /// Sorted by ID.
    let nodes: [(id: NodeID, update: NodeUpdate)]
    /// Sorted by subject and judge.
    let verdicts: [Verdict]
    /// The newest version first.
    let blocked: [BlockedVersion]

    init(_ records: SharedRecords) {
        digest = records.digest
        plan = records[UpdatePlan.key]
        cancelledPlan = records[PlanMark.cancelled]?.plan
        planWithDowntime = records[PlanMark.downtimeAllowed]?.plan
        turn = records[UpdateTurn.key]
        nodes = records.values(of: NodeUpdate.self).compactMap { key, update in NodeID(key.id).map { ($0, update) } }
            .sorted { $0.id < $1.id }
        verdicts = records.values(of: Verdict.self).sorted { $0.key.id < $1.key.id }.map(\.value)
        blocked = records.values(of: BlockedVersion.self).filter { $0.key == $0.value.key }.map(\.value)
            .sorted { $0.version > $1.version }
    }

    subscript(node: NodeID) -> NodeUpdate? { nodes.first { $0.id == node }?.update }

    func block(of version: SystemVersion) -> BlockedVersion? { blocked.first { $0.version == version } }

    func verdicts(on node: NodeID, in plan: UInt64) -> [Verdict] {
        verdicts.filter { $0.subject == node && $0.plan == plan }
    }
}

/// Writes to the shared records. Applying them twice does no harm.
public struct RecordChanges: Sendable {
    private var changes: [@Sendable (inout RecordReplica) -> Void] = []

    /// Whether there is nothing to write.
    public var isEmpty: Bool { changes.isEmpty }

    /// Performs the writes.
    public func apply(to replica: inout RecordReplica) { for change in changes { change(&replica) } }

    /// The same writes for a decision that no person is making. They only win over what this node knows.
    public var unattended: RecordChanges {
        var wrapped = RecordChanges()
        wrapped.changes.append { replica in
            let clock = replica.clock
            replica.clock = clock.logical
            apply(to: &replica)
            replica.clock = clock
        }
        return wrapped
    }

    mutating func append(_ other: RecordChanges) { changes += other.changes }

    mutating func write<Value>(_ value: Value?, to key: RecordKey<Value>) {
        changes.append { $0.write(value, to: key) }
    }

    /// Blocks a version. An existing block keeps its reason.
    mutating func block(_ block: BlockedVersion) {
        changes.append { if $0.records[block.key] == nil { $0.write(block, to: block.key) } }
    }
}
