internal import Membership
public import Publishing
public import Wire

/// Decides when this node gets a certificate for public names from an issuer on the Internet, and what to do next for it.
///
/// Of the nodes that are alive and up to date, the one with the lowest ID does it. What it has got so far is shared, so the next one goes on
/// from there when it dies. If the first one does nothing for long, the next one does it, too: the first may have an earlier version, or
/// other settings.
public struct RenewalSchedule: Hashable, Sendable {
    /// What this node is to do now.
    public enum Step: Hashable, Sendable {
        /// Have the issuer know the cluster's account.
        case register
        /// Order a certificate, and share what the issuer asks for.
        case order
        /// All nodes can answer the issuer: have it ask, and get the certificate.
        case finalize
    }

    /// What was last waited for, and since when.
    private struct Wait: Hashable {
        let desired: CertificateSpec
        let order: String?
        let rank: Int
        let since: Instant
    }

    private var wait: Wait?
    /// Whether this node has begun, and so goes on at once.
    private var hasStarted = false

    /// For so long, a node must have been in charge, and an order must have been there: the others hear of it at the same time, and their
    /// web servers a little later.
    static let propagationDelay = Duration.seconds(3)
    /// A node that lives and doesn't get the records is waited for no longer than this. The issuer may ask another one.
    static let replicationTimeout = Duration.seconds(60)

    /// For so long, each node leaves it to the one before it. No issuer takes as long.
    static let rankDelay = Duration.seconds(600)

    /// Care that begins now.
    public init() {}

    /// Judges the node as it is at this time. `time` is in seconds since 1970, nil on a node that doesn't know it: it can't tell whether a
    /// certificate is old, or believe the issuer's own.
    public mutating func advance(
        _ node: NodeSnapshot, for desired: CertificateSpec, time: Int64?, at now: Instant
    ) -> Step? {
        advance(
            node.site.issuance, for: desired, rank: node.renewalRank, isReplicated: !node.site.hasUnsyncedPeers,
            time: time, at: now)
    }

    /// Whether this node is to ask the issuer now when to renew the certificate.
    public static func isCheckDue(_ node: NodeSnapshot, for desired: CertificateSpec, time: Int64) -> Bool {
        let issuance = node.site.issuance
        guard let rank = node.renewalRank, rank == 0 || issuance.isCompatible(with: desired),
            let due = IssuanceSchedule(issuance, for: desired).nextCheck(at: time)
        else { return false }
        return due + Int64(rank) * rankDelay.components.seconds <= time
    }

    /// `turn`: how many nodes go before this one; nil if it can't do it.
    mutating func advance(
        _ issuance: Issuance, for desired: CertificateSpec, rank: Int?, isReplicated: Bool, time: Int64?,
        at now: Instant
    ) -> Step? {
        guard let rank, let time, !desired.names.isEmpty, issuance.nextAttempt(for: desired, at: time) <= time,
            rank == 0 || issuance.isCompatible(with: desired)
        else {
            (wait, hasStarted) = (nil, false)
            return nil
        }
        let order = issuance.order.flatMap { $0.spec == desired ? $0.url : nil }
        if wait?.rank != rank || wait?.desired != desired { hasStarted = false }
        let current = Wait(desired: desired, order: order, rank: rank, since: wait?.since ?? now)
        if wait != current { wait = Wait(desired: desired, order: order, rank: rank, since: now) }
        let since = (wait?.since ?? now).advanced(by: hasStarted ? .zero : Self.rankDelay * rank)
        guard since.advanced(by: isReplicated ? Self.propagationDelay : Self.replicationTimeout) <= now else {
            return nil
        }
        hasStarted = true
        if order != nil { return .finalize }
        guard let account = issuance.account, account.directoryURL == desired.directoryURL, !account.url.isEmpty else {
            return .register
        }
        return .order
    }
}

extension Issuance {
    /// Whether nobody has got anything for other names: two nodes with different settings would take turns for ever.
    fileprivate func isCompatible(with desired: CertificateSpec) -> Bool {
        [order?.spec, issued?.spec, history?.spec].allSatisfy { $0 == nil || $0 == desired }
    }

    /// When a new certificate is to be got, in seconds since 1970.
    public func nextAttempt(for desired: CertificateSpec, at time: Int64) -> Int64 {
        IssuanceSchedule(self, for: desired).nextTry(at: time)
    }
}

extension NodeSnapshot {
    /// How many nodes go before this one. Those that are behind, or can't serve, come last.
    fileprivate var renewalRank: Int? {
        guard pairing?.closesAt == nil, siteAccess != .awaitingPeers else { return nil }
        let alive = members.filter { $0.state == .alive && $0.info.replicatesSite }
        let (serving, others) = (alive.filter(\.info.isServing), alive.filter { !$0.info.isServing })
        return (serving.map(\.id).sorted() + others.map(\.id).sorted()).firstIndex(of: session.node)
    }
}
