public import NodeCore
public import Wire

/// A problem between a node and other nodes.
public struct ClusterProblemStatus: Codable, Hashable, Sendable {
    /// `isolated`, `duplicate_identity`, `member_dead`, `member_hung`, `udp_blocked`, `one_way`, `mtu`, `key_changed`,
    /// `other_key`, `dropped_key`, `forged`, `other_version`, `bad_link` or `other_site`.
    public var kind: String
    /// The ID of the affected member, if any.
    public var memberID: String?
    /// The name of the affected member.
    public var memberName: String?
    /// The problem and how to fix it.
    public var text: String
    /// The time since the problem began, in seconds.
    public var sinceSeconds: UInt64

    /// Creates the status of a problem at `now`. `names` maps node IDs to member names.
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
