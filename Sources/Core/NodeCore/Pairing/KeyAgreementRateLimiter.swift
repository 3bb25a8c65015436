internal import Wire

/// Limits the X25519 key agreements per second that other hosts can trigger, to protect a small CPU.
///
/// Nodes that an operator named have their own quota, which unknown peers cannot exhaust. No single address can use the
/// whole quota for unknown peers.
struct KeyAgreementRateLimiter: Sendable {
    /// The quota for all unknown peers together, and separately for operator-named nodes.
    static let maxPerSecond = 20
    /// The quota for one unknown address.
    static let maxPerAddress = 5

    private var windowStart = Instant.zero
    private var approvedCount = 0
    private var unknownCountsByAddress: [IPAddress: Int] = [:]
    private var unknownCount = 0

    /// Counts one key agreement, and returns whether it is within the limit.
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
