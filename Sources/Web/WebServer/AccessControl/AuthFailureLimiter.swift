public import Wire

/// Rate-limits failed password and token attempts per client network, against brute-force guessing.
public struct AuthFailureLimiter: Sendable {
    /// The failures allowed per network within ``window``. After that, even correct credentials must wait.
    public static let maxFailures = 10
    /// The length of the rate limit window, counted from the first failure.
    public static let window = Duration.seconds(60)
    /// The maximum number of networks tracked at once.
    private static let maxNetworks = 256

    private var failures: [IPAddress: (count: Int, since: Instant)] = [:]

    /// Creates a limiter with no recorded failures.
    public init() {}

    /// The number of seconds that `address` must wait; nil if it isn't blocked.
    public func retryAfter(for address: IPAddress, at now: Instant) -> Int? {
        guard let entry = failures[address.clientNetwork], entry.count >= Self.maxFailures else { return nil }
        let end = entry.since.advanced(by: Self.window)
        return now < end ? Int(now.duration(to: end).components.seconds) + 1 : nil
    }

    /// Records a failed attempt from `address`.
    ///
    /// Returns true for the first failure in a window. Only that one should be logged, because anyone on the Internet
    /// can cause more.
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

    /// Removes one failure that was recorded in advance for an attempt that then succeeded.
    mutating func revokeFailure(_ address: IPAddress) {
        guard let entry = failures[address.clientNetwork], entry.count > 0 else { return }
        failures[address.clientNetwork]?.count -= 1
    }
}

extension IPAddress {
    /// The key for per-client limits: the IPv4 address, or the IPv6 /56 prefix, which many homes get as a whole.
    var clientNetwork: IPAddress { if case .v6(let high, _) = self { .v6(high & ~0xFF, 0) } else { self } }
}
