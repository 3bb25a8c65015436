internal import Membership
internal import Publishing
public import Wire

/// Decides when this node makes the cluster's certificate authority, and when it notes how long the cluster has had it.
///
/// Of the nodes that are alive, the one with the lowest ID does both. While nodes are still finding each other, none does: a node that joins
/// gives up what it shared before.
public struct AuthorityCare: Hashable, Sendable {
    /// What this node is to do now.
    public enum Step: Hashable, Sendable {
        /// Make an authority: the cluster has none.
        case found
        /// Note that the cluster has had it for this long, as a number that grows.
        case confirm(age: UInt8)
    }

    private struct Known: Hashable {
        let authority: [UInt8]
        let since: Instant
    }

    private var known: Known?
    private var lackingSince: Instant?

    /// How long a cluster must have been without an authority before a node makes one.
    static let patience = Duration.seconds(5)
    /// Two nodes that couldn't hear each other may each have made one. The one that has reached more of these ages stays.
    static let ages = [Duration.seconds(600), .seconds(86400), .seconds(7 * 86400)]

    /// Care that begins now.
    public init() {}

    /// Judges the node as it is at this time.
    public mutating func advance(_ node: NodeSnapshot, at now: Instant) -> Step? {
        advance(node.site.authority, isInCharge: node.isInChargeOfAuthority, at: now)
    }

    mutating func advance(_ authority: [UInt8]?, isInCharge: Bool, at now: Instant) -> Step? {
        guard let authority else {
            known = nil
            let since = lackingSince ?? now
            lackingSince = isInCharge ? since : nil
            return isInCharge && since.advanced(by: Self.patience) <= now ? .found : nil
        }
        lackingSince = nil
        let since = known?.authority == authority ? known?.since ?? now : now
        known = Known(authority: authority, since: since)
        let age = Self.ages.count { since.advanced(by: $0) <= now }
        return isInCharge && age > 0 ? .confirm(age: UInt8(age)) : nil
    }
}

extension NodeSnapshot {
    fileprivate var isInChargeOfAuthority: Bool {
        keysAreSettled && pairing?.closesAt == nil && siteAccess != .unsure && !site.lacksRecords
            && members.filter { $0.state == .alive }.map(\.id).min() == session.node
    }
}
