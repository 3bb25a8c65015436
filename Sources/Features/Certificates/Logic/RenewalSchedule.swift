internal import ClusterState
internal import Membership
internal import NodeCore
internal import Wire

/// Decides when this node obtains or renews the ACME certificate for the public names, and which step comes next.
///
/// The live, up-to-date node with the lowest ID does the work. Its progress is replicated, so the next node can
/// continue if it dies. The next node also steps in if the first stays idle for long, because the first may have an
/// older version or different settings.
struct RenewalSchedule: Hashable, Sendable {
    /// The next ACME step for this node.
    enum Step: Hashable, Sendable {
        /// Register the cluster's account with the ACME server.
        case register
        /// Order a certificate, and replicate the challenges.
        case order
        /// Request validation, now that all nodes can answer the challenges, and download the certificate.
        case finalize
    }

    /// The state that the current delay applies to, and when the delay started.
    private struct Wait: Hashable {
        let desired: CertificateSpec
        let order: String?
        let rank: Int
        let since: Instant
    }

    private var wait: Wait?
    /// Whether this node has started the work, and so skips `rankDelay` for further steps.
    private var hasStarted = false

    /// How long this node must have been responsible, and an order must have existed, before the next step. Peers learn
    /// of the order at the same time, and their web servers a little later.
    static let propagationDelay = Duration.seconds(3)
    /// The maximum wait for a live node that is not receiving the records. The ACME server may reach another node
    /// instead.
    static let replicationTimeout = Duration.seconds(60)

    /// How long each node defers to the one ranked before it. Longer than any ACME server takes.
    static let rankDelay = Duration.seconds(600)

    /// Updates the schedule from a snapshot, and returns the step that is due, if any.
    ///
    /// `time` is Unix time in seconds, or nil if the clock is not set. The node then does nothing, because it can
    /// neither tell a certificate's age nor verify the ACME server's.
    mutating func advance(
        _ node: NodeSnapshot, for desired: CertificateSpec, time: Int64?, at now: Instant
    ) -> Step? {
        advance(
            node.records.issuance, for: desired, rank: node.renewalRank, isReplicated: !node.hasUnsyncedPeers,
            time: time, at: now)
    }

    /// Whether this node should now ask the ACME server when to renew the certificate.
    static func isCheckDue(_ node: NodeSnapshot, for desired: CertificateSpec, time: Int64) -> Bool {
        let issuance = node.records.issuance
        guard let rank = node.renewalRank, rank == 0 || issuance.isCompatible(with: desired),
            let due = IssuanceSchedule(issuance, for: desired).nextCheck(at: time)
        else { return false }
        return due + Int64(rank) * rankDelay.components.seconds <= time
    }

    /// `rank` is the number of nodes ahead of this one; nil if this node is not eligible.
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
    /// Whether the replicated state holds nothing for a different request. Otherwise two nodes with different settings
    /// would take turns forever.
    fileprivate func isCompatible(with desired: CertificateSpec) -> Bool {
        [order?.spec, issued?.spec, history?.spec].allSatisfy { $0 == nil || $0 == desired }
    }

    /// When to request a new certificate, as Unix time in seconds.
    func nextAttempt(for desired: CertificateSpec, at time: Int64) -> Int64 {
        IssuanceSchedule(self, for: desired).nextOrderTime(at: time)
    }
}

extension NodeSnapshot {
    fileprivate var renewalRank: Int? {
        HeldSettings.pausesOrders(in: settings) ? nil : workRank(among: \.replicatesSite)
    }
}
