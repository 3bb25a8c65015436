internal import Wire

/// Detects foreign hosts (non-members) that use or claim a floating address, following RFC 5227.
///
/// A claim carries a MAC address, but the members' MAC addresses are unknown, so timing decides whether a member can
/// have made it. An Active member sends many sealed advertisements per second, and a hung or dead one keeps its address
/// for at most 1.25 seconds. A claim is therefore foreign if this node has been Active for longer than that, and no
/// other node advertised between two seconds before the claim and its evaluation, a few intervals after it.
///
/// The first foreign claim is answered with one announcement. On a second within ten seconds, this node gives up the
/// address and notifies the members, because the next in rank would only continue the fight. All members then probe the
/// address once per second, and resume its election when nothing responds.
struct AddressConflictDetector: Sendable {
    /// The result of evaluating a claim (RFC 5227 §2.4).
    enum Verdict {
        /// A member may have made the claim, so it is ignored.
        case ignore
        /// The first foreign claim: announce the address once.
        case defend
        /// Another foreign claim within ten seconds: give up the address.
        case release
    }

    /// A received claim that has not been evaluated yet.
    struct Claim: Sendable {
        /// The claimant's MAC address, for display.
        let macAddress: String
        fileprivate let receivedAt: Instant
        fileprivate let evaluateAt: Instant
    }

    private struct Conflict: Sendable {
        /// The foreign host's MAC address, for display.
        let mac: String
        /// When the conflict expires unless the host is seen again.
        let expiresAt: Instant
        /// How many TCP probes in a row have found no daemon at the address.
        var foreignProbes: Int
    }

    private struct Defence: Sendable {
        /// The pending claim. Further claims are ignored until it is evaluated.
        var claim: Claim?
        /// When the address was last defended.
        var defendedAt: Instant?
    }

    /// The floating addresses that foreign hosts use.
    private var conflicts: [IPAddress: Conflict] = [:]
    /// The floating addresses that this node holds and others claim.
    private var defences: [IPAddress: Defence] = [:]

    /// The minimum wait for another member's advertisement before a claim is evaluated: many default intervals.
    private static let minEvaluationDelay = Duration.milliseconds(300)
    /// How long claims are attributed to members after another node advertised, or after this node became Active.
    /// Longer than the maximum address lifetime.
    private static let memberGracePeriod = Duration.seconds(2)
    /// DEFEND_INTERVAL of RFC 5227 §1.1.
    private static let defenceInterval = Duration.seconds(10)

    /// Whether there are no conflicts.
    var isEmpty: Bool { conflicts.isEmpty }

    /// The MAC address of the foreign host that uses this address, if any.
    subscript(ip: IPAddress) -> String? { conflicts[ip]?.mac }

    /// When the next claim is evaluated or the next conflict expires.
    var nextDeadline: Instant? {
        guard !conflicts.isEmpty || !defences.isEmpty else { return nil }
        return (conflicts.values.map(\.expiresAt) + defences.values.compactMap(\.claim?.evaluateAt)).min()
    }

    /// Records that a foreign host uses the address, until the given time.
    /// - Returns: Whether the conflict is new.
    mutating func recordConflict(for ip: IPAddress, macAddress: String, until: Instant) -> Bool {
        let conflict = Conflict(mac: macAddress, expiresAt: until, foreignProbes: conflicts[ip]?.foreignProbes ?? 0)
        return conflicts.updateValue(conflict, forKey: ip) == nil
    }

    /// Records a TCP probe of the conflicting host, and returns whether three in a row have found it foreign. Fewer may
    /// be due to packet loss or a takeover.
    mutating func confirmForeign(_ ip: IPAddress, isForeign: Bool) -> Bool {
        guard let count = conflicts[ip].map({ isForeign ? $0.foreignProbes + 1 : 0 }) else { return false }
        conflicts[ip]?.foreignProbes = count
        return count >= 3
    }

    /// Clears the conflict, because a member has advertised the address.
    mutating func clearConflict(_ ip: IPAddress) { conflicts[ip] = nil }

    /// Removes all state for an address that is no longer a floating address.
    mutating func forget(_ ip: IPAddress) { (conflicts[ip], defences[ip]) = (nil, nil) }

    /// Removes the address's conflict if it has expired, and returns whether it did.
    mutating func expireConflict(for ip: IPAddress, at now: Instant) -> Bool {
        guard let conflict = conflicts[ip], conflict.expiresAt <= now else { return false }
        conflicts[ip] = nil
        return true
    }

    /// Queues a claim to an address that this node holds, for evaluation after at least `delay`.
    /// Ignored just after `heldSince`, when the former holder may still have the address.
    mutating func queueClaim(
        to ip: IPAddress, by macAddress: String, heldSince: Instant?, delay: Duration, at now: Instant
    ) {
        guard defences[ip]?.claim == nil else { return }
        if let heldSince, heldSince.advanced(by: Self.memberGracePeriod) > now { return }
        let evaluateAt = now.advanced(by: max(Self.minEvaluationDelay, delay))
        defences[ip, default: Defence()].claim = Claim(macAddress: macAddress, receivedAt: now, evaluateAt: evaluateAt)
    }

    /// Removes and returns the address's pending claim, if it is due for evaluation.
    mutating func takeDueClaim(to ip: IPAddress, at now: Instant) -> Claim? {
        guard let claim = defences[ip]?.claim, claim.evaluateAt <= now else { return nil }
        defences[ip]?.claim = nil
        return claim
    }

    /// Decides how to react to a claim to an address that this node holds, and records a defence.
    mutating func evaluate(_ claim: Claim, to ip: IPAddress, lastPeerAdvertisementAt: Instant?, at now: Instant)
        -> Verdict
    {
        if let advertisedAt = lastPeerAdvertisementAt,
            advertisedAt.advanced(by: Self.memberGracePeriod) > claim.receivedAt
        {
            return .ignore
        }
        let quietUntil = defences[ip]?.defendedAt?.advanced(by: Self.defenceInterval)
        if let quietUntil, quietUntil > claim.receivedAt {
            defences[ip] = nil
            return .release
        }
        defences[ip]?.defendedAt = now
        return .defend
    }
}
