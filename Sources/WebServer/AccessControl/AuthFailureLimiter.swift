public import Wire

/// Stops people who try one password or token after another.
public struct AuthFailureLimiter: Sendable {
    /// So many wrong ones may come from one network in ``period``; after that, also a good one has to wait.
    public static let maxFailures = 10
    /// Counted from the first wrong one.
    public static let window = Duration.seconds(60)
    /// Networks that are remembered at once.
    private static let maxNetworks = 256

    private var failures: [IPAddress: (count: Int, since: Instant)] = [:]

    /// Nobody has guessed yet.
    public init() {}

    /// How many seconds this address has to wait; nil if it need not.
    public func retryAfter(for address: IPAddress, at now: Instant) -> Int? {
        guard let known = failures[address.clientNetwork], known.count >= Self.maxFailures else { return nil }
        let end = known.since.advanced(by: Self.window)
        return now < end ? Int(now.duration(to: end).components.seconds) + 1 : nil
    }

    /// A wrong one has come from there. Says whether it is the first in a while: more aren't worth a line in the log, for anybody on
    /// the Internet can send them.
    @discardableResult
    public mutating func recordFailure(_ address: IPAddress, at now: Instant) -> Bool {
        let network = address.clientNetwork
        failures = failures.filter { now < $0.value.since.advanced(by: Self.window) }
        if failures[network] == nil, failures.count >= Self.maxNetworks,
            let oldest = failures.min(by: { $0.value.since < $1.value.since })
        {
            failures[oldest.key] = nil
        }
        failures[network, default: (0, now)].count += 1
        return failures[network]?.count == 1
    }

    /// What was noted has turned out to be right.
    mutating func revokeFailure(_ address: IPAddress) {
        guard let known = failures[address.clientNetwork], known.count > 0 else { return }
        failures[address.clientNetwork]?.count -= 1
    }
}

extension IPAddress {
    /// The address that stands for all that one visitor can have: many homes get 2⁷² IPv6 addresses, a /56.
    var clientNetwork: IPAddress { if case .v6(let high, _) = self { .v6(high & ~0xFF, 0) } else { self } }
}
