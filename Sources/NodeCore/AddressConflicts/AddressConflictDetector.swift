internal import Wire

/// Strangers: machines that are no members and have, or claim, a floating address.
///
/// A claim carries a MAC address, and which MAC addresses are members' nobody here knows. So it is asked whether a
/// member can have made the claim. A member that is, or was, Active says so by sealed advertisements, many a second; one
/// that hangs or died has its address on loan, for a second and a quarter. A claim is therefore a stranger's if this node
/// has been Active for longer than any other's loan, and no advertisement of another Active node is heard from two
/// seconds before the claim to the moment of judgement, a few intervals after it.
///
/// The first such claim is answered by one announcement. At a second one within ten seconds this node gives the address
/// up, and tells the members, for the next in rank would only go on with the fight. All of them then ask for the address
/// once a second, and run for it when nobody answers any more.
struct AddressConflictDetector: Sendable {
    /// What this node does about a claim that it has judged (RFC 5227 §2.4).
    enum Verdict {
        /// A member can have made it.
        case ignore
        /// The first of a stranger: the address is announced once.
        case defend
        /// One more, within ten seconds: the address is given up.
        case release
    }

    /// A claim that was heard and is not judged yet.
    struct Claim: Sendable {
        /// The MAC address of whoever made it, for people.
        let macAddress: String
        fileprivate let receivedAt: Instant
        fileprivate let evaluateAt: Instant
    }

    private struct Conflict: Sendable {
        /// Its MAC address, for people.
        let mac: String
        /// How long it is believed in, unless it is heard again.
        let expiresAt: Instant
    }

    private struct Defence: Sendable {
        /// Further claims are the same until this one is judged.
        var claim: Claim?
        /// When the address was defended last.
        var defendedAt: Instant?
    }

    /// The floating addresses that strangers have.
    private var conflicts: [IPAddress: Conflict] = [:]
    /// The floating addresses that this node holds and others claim.
    private var defences: [IPAddress: Defence] = [:]

    /// How long a claim waits for a rival's advertisement at the least: many of the default interval.
    private static let minEvaluationDelay = Duration.milliseconds(300)
    /// How long after another Active node was heard last, or this one became Active, claims are believed to be a
    /// member's: beyond the longest that a lease can last.
    private static let memberGracePeriod = Duration.seconds(2)
    /// DEFEND_INTERVAL of RFC 5227 §1.1.
    private static let defenceInterval = Duration.seconds(10)

    /// Whether no stranger has an address.
    var isEmpty: Bool { conflicts.isEmpty }

    /// The MAC address of the stranger that has this address; nil if none has.
    subscript(ip: IPAddress) -> String? { conflicts[ip]?.mac }

    /// When something is to be judged or forgotten.
    var nextDeadline: Instant? {
        guard !conflicts.isEmpty || !defences.isEmpty else { return nil }
        return (conflicts.values.map(\.expiresAt) + defences.values.compactMap(\.claim?.evaluateAt)).min()
    }

    /// This stranger has the address, which is believed until then.
    /// - Returns: whether that is news.
    mutating func recordConflict(_ macAddress: String, has ip: IPAddress, until: Instant) -> Bool {
        defer { conflicts[ip] = Conflict(mac: macAddress, expiresAt: until) }
        return conflicts[ip] == nil
    }

    /// A member is heard to hold the address.
    mutating func clearConflict(_ ip: IPAddress) { conflicts[ip] = nil }

    /// The address floats no more.
    mutating func forget(_ ip: IPAddress) { (conflicts[ip], defences[ip]) = (nil, nil) }

    /// Whether the stranger that had the address is not heard any more; it is forgotten then.
    mutating func expireConflict(for ip: IPAddress, at now: Instant) -> Bool {
        guard let conflict = conflicts[ip], conflict.expiresAt <= now else { return false }
        conflicts[ip] = nil
        return true
    }

    /// Somebody claims an address that this node has held since then. `intervals` is the time of many advertisements.
    mutating func receive(
        claimOf ip: IPAddress, by macAddress: String, heldSince: Instant?, delay: Duration, at now: Instant
    ) {
        guard defences[ip]?.claim == nil else { return }
        if let heldSince, heldSince.advanced(by: Self.memberGracePeriod) > now { return }
        let evaluateAt = now.advanced(by: max(Self.minEvaluationDelay, delay))
        defences[ip, default: Defence()].claim = Claim(macAddress: macAddress, receivedAt: now, evaluateAt: evaluateAt)
    }

    /// The claim to an address whose time has come.
    mutating func takeDueClaim(to ip: IPAddress, at now: Instant) -> Claim? {
        guard let claim = defences[ip]?.claim, claim.evaluateAt <= now else { return nil }
        defences[ip]?.claim = nil
        return claim
    }

    /// Judges a claim to an address that this node holds. `lastPeerAdvertisementAt` is when another Active node was heard last.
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
