internal import Membership
public import Publishing
public import Wire

/// Decides when this node gets a certificate for public names from an issuer on the Internet, and what to do next for it.
///
/// Of the nodes that are alive and up to date, the one with the lowest ID does it. What it has got so far is shared, so the next one goes on
/// from there when it dies. If the first one does nothing for long, the next one does it, too: the first may have an earlier version, or
/// other settings.
public struct IssuanceCare: Hashable, Sendable {
    /// What this node is to do now.
    public enum Step: Hashable, Sendable {
        /// Have the issuer know the cluster's account.
        case register
        /// Order a certificate, and share what the issuer asks for.
        case order
        /// All nodes can answer the issuer: have it ask, and get the certificate.
        case collect
    }

    /// What was last waited for, and since when.
    private struct Wait: Hashable {
        let wish: CertificateWish
        let order: String?
        let turn: Int
        let since: Instant
    }

    private var wait: Wait?
    /// Whether this node has begun, and so goes on at once.
    private var isActing = false

    /// For so long, a node must have been in charge, and an order must have been there: the others hear of it at the same time, and their
    /// web servers a little later.
    static let settling = Duration.seconds(3)
    /// A node that lives and doesn't get the records is waited for no longer than this. The issuer may ask another one.
    static let patience = Duration.seconds(60)

    /// For so long, each node leaves it to the one before it. No issuer takes as long.
    static let deference = Duration.seconds(600)

    /// Care that begins now.
    public init() {}

    /// Judges the node as it is at this time. `time` is in seconds since 1970, nil on a node that doesn't know it: it can't tell whether a
    /// certificate is old, or believe the issuer's own.
    public mutating func advance(
        _ node: NodeSnapshot, for wish: CertificateWish, time: Int64?, at now: Instant
    ) -> Step? {
        advance(
            node.site.issuance, for: wish, turn: node.turnForIssuance, isSpread: !node.site.lacksRecords,
            time: time, at: now)
    }

    /// Whether this node is to ask the issuer now when to renew the certificate.
    public static func isCheckDue(_ node: NodeSnapshot, for wish: CertificateWish, time: Int64) -> Bool {
        let issuance = node.site.issuance
        guard let turn = node.turnForIssuance, turn == 0 || issuance.isOpen(to: wish),
            let due = IssuanceSchedule(issuance, for: wish).nextCheck(at: time)
        else { return false }
        return due + Int64(turn) * deference.components.seconds <= time
    }

    /// `turn`: how many nodes go before this one; nil if it can't do it.
    mutating func advance(
        _ issuance: Issuance, for wish: CertificateWish, turn: Int?, isSpread: Bool, time: Int64?, at now: Instant
    ) -> Step? {
        guard let turn, let time, !wish.names.isEmpty, issuance.nextTry(for: wish, at: time) <= time,
            turn == 0 || issuance.isOpen(to: wish)
        else {
            (wait, isActing) = (nil, false)
            return nil
        }
        let order = issuance.order.flatMap { $0.wish == wish ? $0.address : nil }
        if wait?.turn != turn || wait?.wish != wish { isActing = false }
        let current = Wait(wish: wish, order: order, turn: turn, since: wait?.since ?? now)
        if wait != current { wait = Wait(wish: wish, order: order, turn: turn, since: now) }
        let since = (wait?.since ?? now).advanced(by: isActing ? .zero : Self.deference * turn)
        guard since.advanced(by: isSpread ? Self.settling : Self.patience) <= now else { return nil }
        isActing = true
        if order != nil { return .collect }
        guard let account = issuance.account, account.issuer == wish.issuer, !account.address.isEmpty else {
            return .register
        }
        return .order
    }
}

extension Issuance {
    /// Whether nobody has got anything for other names: two nodes with different settings would take turns for ever.
    fileprivate func isOpen(to wish: CertificateWish) -> Bool {
        [order?.wish, issued?.wish, history?.wish].allSatisfy { $0 == nil || $0 == wish }
    }

    /// When a new certificate is to be got, in seconds since 1970.
    public func nextTry(for wish: CertificateWish, at time: Int64) -> Int64 {
        IssuanceSchedule(self, for: wish).nextTry(at: time)
    }
}

extension NodeSnapshot {
    /// How many nodes go before this one. Those that are behind, or can't serve, come last.
    fileprivate var turnForIssuance: Int? {
        guard pairing?.closesAt == nil, siteAccess != .unsure else { return nil }
        let alive = members.filter { $0.state == .alive && $0.info.sharesSite }
        let (sound, others) = (alive.filter(\.info.serving), alive.filter { !$0.info.serving })
        return (sound.map(\.id).sorted() + others.map(\.id).sorted()).firstIndex(of: session.node)
    }
}
