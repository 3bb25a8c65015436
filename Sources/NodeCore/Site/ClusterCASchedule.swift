internal import Membership
internal import Publishing
public import Wire

/// Decides when this node makes the cluster's certificate authority, and when it notes how long the cluster has had it.
///
/// Of the nodes that are alive, the one with the lowest ID does both. While nodes are still finding each other, none does: a node that joins
/// gives up what it shared before.
public struct ClusterCASchedule: Hashable, Sendable {
    /// What this node is to do now.
    public enum Step: Hashable, Sendable {
        /// Make an authority: the cluster has none.
        case create
        /// Note that the cluster has had it for this long, as a number that grows.
        case recordAge(age: UInt8)
    }

    private struct ObservedCA: Hashable {
        let authority: [UInt8]
        let since: Instant
    }

    private var observed: ObservedCA?
    private var missingSince: Instant?

    /// How long a cluster must have been without an authority before a node makes one.
    static let creationDelay = Duration.seconds(5)
    /// Two nodes that couldn't hear each other may each have made one. The one that has reached more of these ages stays.
    static let ageThresholds = [Duration.seconds(600), .seconds(86400), .seconds(7 * 86400)]

    /// Care that begins now.
    public init() {}

    /// Judges the node as it is at this time.
    public mutating func advance(_ node: NodeSnapshot, at now: Instant) -> Step? {
        advance(node.site.authority, isResponsible: node.isResponsibleForCA, at: now)
    }

    mutating func advance(_ authority: [UInt8]?, isResponsible: Bool, at now: Instant) -> Step? {
        guard let authority else {
            observed = nil
            let since = missingSince ?? now
            missingSince = isResponsible ? since : nil
            return isResponsible && since.advanced(by: Self.creationDelay) <= now ? .create : nil
        }
        missingSince = nil
        let since = observed?.authority == authority ? observed?.since ?? now : now
        observed = ObservedCA(authority: authority, since: since)
        let age = Self.ageThresholds.count { since.advanced(by: $0) <= now }
        return isResponsible && age > 0 ? .recordAge(age: UInt8(age)) : nil
    }
}

extension NodeSnapshot {
    fileprivate var isResponsibleForCA: Bool {
        keysAreConverged && pairing?.closesAt == nil && siteAccess != .awaitingPeers && !site.hasUnsyncedPeers
            && members.filter { $0.state == .alive }.map(\.id).min() == session.node
    }
}
