public import ClusterState
public import Membership
public import Wire

/// Which node does the outside work of its home: links to other homes, DNS and probes.
///
/// The worker keeps its role for as long as it is present, so a node that returns doesn't interrupt the work.
public struct WorkerStatus: Hashable, Sendable {
    /// The worker; nil if no node is ready.
    public var worker: NodeID?
    /// The worker's gossip address; nil if this node is the worker.
    public var peerAddress: SocketAddress?
    /// Whether this node is the worker, and is ready.
    public var isWorker = false
    /// Whether the worker has recorded its claim.
    public var isClaimed = false
    /// Whether the worker can't serve visitors, and this node is the first of those that can.
    public var mayTakeOver = false
    /// Whether this node sends the alerts, and is ready. That is the worker, unless it has an older version.
    public var sendsAlerts = false
    /// The node that runs the jobs. That is the worker, unless it has an older version.
    public var jobWorker: NodeID?
    /// Whether this node runs the jobs, and is ready.
    public var runsJobs = false

    /// Creates the status of a node that has just started.
    public init() {}

    /// Picks the worker: the node that has claimed the role if it is present, or else the first in rank.
    /// - Parameter node: This node; nil while it isn't ready for work.
    init(members: [Member], claim: NodeID?, node: NodeID?) {
        let first = Member.ranked(members, among: \.canBeWorker).first
        let incumbent = members.first { $0.id == claim && $0.state.isPresent && $0.info.canBeWorker }
        worker = (incumbent ?? first)?.id
        isWorker = node != nil && worker == node
        peerAddress = isWorker ? nil : (incumbent ?? first)?.address
        isClaimed = incumbent != nil
        mayTakeOver = incumbent?.info.isServing == false && first?.id == node && first?.info.isServing == true
        func pick(among isCapable: (MemberInfo) -> Bool) -> NodeID? {
            if let worker = incumbent ?? first, isCapable(worker.info) { return worker.id }
            return Member.ranked(members, among: isCapable).first?.id
        }
        sendsAlerts = node != nil && pick(among: \.sendsAlerts) == node
        jobWorker = pick(among: \.runsJobs)
        runsJobs = node != nil && jobWorker == node
    }
}

/// The shared record that names the worker. It is only written while the home has outside work.
public struct WorkerClaim: RecordValue {
    /// The first word of the record's name.
    public static let kind = "worker"
    /// The value fits into one record.
    public static let isMultipart = false
    /// The key of the only record of this kind.
    public static let key = RecordKey<WorkerClaim>("outside")

    /// The node that does the work.
    public let node: NodeID

    /// Creates a claim.
    public init(_ node: NodeID) { self.node = node }

    /// Decodes a claim.
    public init(from reader: inout ByteReader) throws(DecodeError) { node = try reader.readNodeID() }

    /// Encodes the claim.
    public func write(to writer: inout ByteWriter) { writer.writeNodeID(node) }
}

extension NodeSnapshot {
    /// Which node does the outside work. An open pairing window doesn't interrupt it. A node that lacks settings
    /// does none, because it may have missed the removal of a home.
    public var workerStatus: WorkerStatus {
        var status = WorkerStatus(
            members: members, claim: records[WorkerClaim.key]?.node,
            node: [.awaitingPeers, .settingsBehind].contains(siteAccess) ? nil : session.node)
        // Links and alerts go on, because they bring the state back.
        if hasLostState { status.runsJobs = false }
        return status
    }

    /// Returns the number of nodes ahead of this one for work that one node does for all; nil while this node is
    /// pairing or syncing.
    /// - Parameter isCapable: Whether a member's version can do the work.
    public func workRank(among isCapable: (MemberInfo) -> Bool) -> Int? {
        guard pairing?.closesAt == nil, siteAccess != .awaitingPeers, !hasLostState else { return nil }
        return Member.ranked(members, among: isCapable).firstIndex { $0.id == session.node }
    }
}

extension Member {
    /// Returns the live, capable members by ID. Those that are not serving come last.
    fileprivate static func ranked(_ members: [Member], among isCapable: (MemberInfo) -> Bool) -> [Member] {
        members.filter { $0.state == .alive && isCapable($0.info) }.sorted {
            $0.info.isServing == $1.info.isServing ? $0.id < $1.id : $0.info.isServing
        }
    }
}
