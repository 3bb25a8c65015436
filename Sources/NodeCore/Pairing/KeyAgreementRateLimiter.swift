internal import Wire

/// How much a node computes for others in a second: a small processor has other work.
///
/// What a person asked for has a share of its own, so that no stranger uses it up; and no address has all that is there for
/// strangers.
struct KeyAgreementRateLimiter: Sendable {
    /// How many agreements there are for strangers, and as many more for those that a person named.
    static let maxPerSecond = 20
    /// How many of them one address has.
    static let maxPerAddress = 5

    private var windowStart = Instant.zero
    private var approvedCount = 0
    private var unknownCountsByAddress: [IPAddress: Int] = [:]
    private var unknownCount = 0

    /// Whether there is time for one more.
    mutating func tryAcquire(_ source: IPAddress, isApproved: Bool, at now: Instant) -> Bool {
        if windowStart.advanced(by: .seconds(1)) <= now {
            self = KeyAgreementRateLimiter()
            windowStart = now
        }
        if isApproved {
            approvedCount += 1
            return approvedCount <= Self.maxPerSecond
        }
        guard unknownCount < Self.maxPerSecond, unknownCountsByAddress[source, default: 0] < Self.maxPerAddress else {
            return false
        }
        unknownCount += 1
        unknownCountsByAddress[source, default: 0] += 1
        return true
    }
}
