internal import Wire

/// Limits the password guesses from one address family: per address with exponential backoff, and overall with a
/// token bucket.
///
/// A guesser can't lock the owner out for good. One address guesses more slowly than the bucket refills. Addresses that
/// have failed may only use half of the bucket, so many of them can't empty it either. A guesser can have any number of
/// IPv6 addresses, which is why IPv4 has a limiter of its own.
struct GuessLimiter: Sendable {
    /// The failures of an address before it has to wait.
    static let freeFailures = 5
    static let backoff = Backoff(from: .seconds(15), to: .seconds(3600))
    /// The size of the bucket.
    static let burst = 60
    /// The bucket gains one guess in this time.
    static let refillInterval = Duration.seconds(10)
    /// An address is forgotten this long after its last guess.
    private static let retention = Duration.seconds(24 * 3600)
    private static let maxAddresses = 1024

    private var clients: [IPAddress: (failures: Int, lastGuess: Instant)] = [:]
    /// When the bucket is full again.
    private var fullAt = Instant.zero

    /// Counts a guess as failed before it is checked, so that parallel guesses can't exceed the limits.
    /// - Returns: How long the client must wait instead; nil if it may guess.
    mutating func beginGuess(from address: IPAddress, at now: Instant) -> Duration? {
        let client = clients[address].flatMap { now < $0.lastGuess.advanced(by: Self.retention) ? $0 : nil }
        let failures = client?.failures ?? 0
        let usable = failures == 0 ? Self.burst : Self.burst / 2
        var wait = now.duration(to: fullAt) - Self.refillInterval * (usable - 1)
        if let client, failures >= Self.freeFailures {
            let delay = Self.backoff.delay(doublings: failures - Self.freeFailures)
            wait = max(wait, now.duration(to: client.lastGuess.advanced(by: delay)))
        }
        guard wait <= .zero else { return wait }
        if clients[address] == nil, clients.count >= Self.maxAddresses,
            let oldest = clients.min(by: { $0.value.lastGuess < $1.value.lastGuess })
        {
            clients[oldest.key] = nil
        }
        clients[address] = (failures + 1, now)
        fullAt = max(fullAt, now).advanced(by: Self.refillInterval)
        return nil
    }

    /// Takes back a guess that was right, or wasn't checked. Earlier failures stay, because someone who knows the
    /// read-only password could otherwise guess the admin password for ever.
    mutating func refundGuess(from address: IPAddress) {
        if let client = clients[address], client.failures > 0 { clients[address]?.failures -= 1 }
        fullAt = fullAt.advanced(by: .zero - Self.refillInterval)
    }

    /// Forgets the failures of an address that has sent the admin password.
    mutating func forget(_ address: IPAddress) { clients[address] = nil }

    /// Returns the number of an address's failures.
    func failures(of address: IPAddress) -> Int { clients[address]?.failures ?? 0 }
}
