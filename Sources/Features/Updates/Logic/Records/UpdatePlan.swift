public import ClusterState
public import Wire

/// A bundle that the root helper has checked.
public struct UpdateBundle: Hashable, Sendable {
    /// The system in the bundle.
    public let version: SystemVersion
    /// The hardware that it is for, as RAUC names it.
    public let compatible: String
    /// The file's SHA-256, as 64 lowercase hexadecimal digits.
    public let digest: String
    /// The file's size in bytes.
    public let size: UInt64

    /// Creates a description; nil if the digest is malformed or `compatible` exceeds ``SlotStatus/maxCompatibleLength``.
    public init?(version: SystemVersion, compatible: String, digest: String, size: UInt64) {
        guard digest.utf8.count == 64, digest.utf8.allSatisfy("0123456789abcdef".utf8.contains),
            compatible.utf8.count <= SlotStatus.maxCompatibleLength
        else { return nil }
        (self.version, self.compatible, self.digest, self.size) = (version, compatible, digest, size)
    }

    init(from reader: inout ByteReader) throws(DecodeError) {
        let bundle = Self(
            version: try SystemVersion(from: &reader), compatible: try reader.readString(),
            digest: try reader.readString(), size: try reader.readInteger())
        guard let bundle else { throw .badValue }
        self = bundle
    }

    func write(to writer: inout ByteWriter) {
        for text in [version.text, compatible, digest] { writer.writeString(text) }
        writer.writeInteger(size)
    }
}

/// The owner's last order: an update or a rollback. It stays after the rollout, so that late nodes catch up.
public struct UpdatePlan: RecordValue {
    /// The first word of the record's name.
    public static let kind = "update-plan"
    /// The later command wins.
    public static let isOrderedByTime = true
    /// The value fits into one record.
    public static let isMultipart = false
    /// The key of the only record of this kind.
    public static let key = RecordKey<UpdatePlan>("current")
    static let maxVoterCount = 15

    /// A random number. The other records refer to the plan by it.
    public let id: UInt64
    /// The version to install, or the one that a rollback leaves.
    public let version: SystemVersion
    /// The bundle to install; nil for a rollback.
    public let bundle: UpdateBundle?
    /// Whether the owner has overridden a block. The blocks of other homes then don't apply.
    public let isRetry: Bool
    /// The nodes that were alive when the plan was made. The first trial needs a quorum of them.
    let voters: [NodeID]

    /// Whether the nodes start their other slot.
    public var isRollback: Bool { bundle == nil }

    init(id: UInt64, installing bundle: UpdateBundle, isRetry: Bool, voters: [NodeID]) {
        (self.id, version, self.bundle, self.isRetry) = (id, bundle.version, bundle, isRetry)
        self.voters = Array(voters.sorted().prefix(Self.maxVoterCount))
    }

    init(id: UInt64, leaving version: SystemVersion) {
        (self.id, self.version, bundle, isRetry, voters) = (id, version, nil, false, [])
    }

    /// Decodes a plan.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        id = try reader.readInteger()
        bundle = try reader.readOptional(UpdateBundle.init(from:))
        if let bundle { version = bundle.version } else { version = try SystemVersion(from: &reader) }
        isRetry = try reader.readFlag()
        voters = try reader.readList(limit: Self.maxVoterCount) { (reader) throws(DecodeError) in
            try reader.readNodeID()
        }
    }

    /// Encodes the plan.
    public func write(to writer: inout ByteWriter) {
        writer.writeInteger(id)
        writer.writeOptional(bundle) { $1.write(to: &$0) }
        if bundle == nil { writer.writeString(version.text) }
        writer.writeFlag(isRetry)
        writer.writeList(voters) { $0.writeNodeID($1) }
    }

    /// Returns the version that this plan wants a card to start; nil if it leaves the card alone.
    func target(for system: SlotStatus?) -> SystemVersion? {
        guard let system, !system.isTrial else { return nil }
        guard let bundle else { return system.version == version ? system.fallback : nil }
        return system.compatible == bundle.compatible && system.version < version ? version : nil
    }
}

/// A later decision of the owner about a plan. Each has its own record, so that concurrent ones don't undo each other.
struct PlanMark: RecordValue {
    static let kind = "update-mark"
    static let isMultipart = false
    static let cancelled = RecordKey<PlanMark>("cancelled")
    static let downtimeAllowed = RecordKey<PlanMark>("downtime")

    let plan: UInt64

    init(plan: UInt64) { self.plan = plan }
    init(from reader: inout ByteReader) throws(DecodeError) { plan = try reader.readInteger() }
    func write(to writer: inout ByteWriter) { writer.writeInteger(plan) }
}

/// The node that may leave service next. The coordinator writes it.
struct UpdateTurn: RecordValue {
    static let kind = "update-turn"
    static let isMultipart = false
    static let key = RecordKey<UpdateTurn>("current")

    let plan: UInt64
    let node: NodeID?

    init(plan: UInt64, node: NodeID?) { (self.plan, self.node) = (plan, node) }

    init(from reader: inout ByteReader) throws(DecodeError) {
        plan = try reader.readInteger()
        node = try reader.readOptional { (reader) throws(DecodeError) in try reader.readNodeID() }
    }

    func write(to writer: inout ByteWriter) {
        writer.writeInteger(plan)
        writer.writeOptional(node) { $0.writeNodeID($1) }
    }
}
