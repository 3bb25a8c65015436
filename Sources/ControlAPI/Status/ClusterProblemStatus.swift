public import NodeCore
public import Wire

/// Something that is wrong between a node and others.
public struct ClusterProblemStatus: Codable, Hashable, Sendable {
    /// `isolated`, `duplicate_identity`, `member_dead`, `member_hung`, `udp_blocked`, `one_way`, `mtu`, `key_changed`,
    /// `other_key`, `dropped_key`, `forged`, `other_version` or `other_site`.
    public var kind: String
    /// The ID of the member that it is about, if it is about one.
    public var memberID: String?
    /// The name of that member.
    public var memberName: String?
    /// What happened, and what to do.
    public var text: String
    /// For how long it has been so, in seconds.
    public var sinceSeconds: UInt64

    /// The report of a trouble at `now`; `names` are those of the members.
    public init(_ report: NodeSnapshot.ProblemReport, _ names: [NodeID: String], at now: Instant) {
        kind = report.problem.name
        memberID = report.problem.node.map { "\($0)" }
        memberName = report.problem.node.flatMap { names[$0] }
        text = report.text
        sinceSeconds = report.since.elapsedSeconds(to: now)
    }

    enum CodingKeys: String, CodingKey {
        case kind, text
        case memberID = "member_id"
        case memberName = "member_name"
        case sinceSeconds = "since_seconds"
    }
}
