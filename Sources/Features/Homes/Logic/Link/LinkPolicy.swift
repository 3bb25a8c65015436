public import HomeRecords
public import Wire

/// When a home dials, and which of two links to the same home it keeps.
public enum LinkPolicy {
    /// Links that start within this time of each other count as simultaneous.
    static let collisionWindow = Duration.seconds(5)

    /// Whether a new link replaces the current one. Both homes reach the same result.
    ///
    /// A home only dials when it has no link, so the older link is dead at its end. The exception is when both have
    /// dialed at once. Then the link that the lower ID has dialed stays.
    public static func replaces(dialedBy new: HomeID, current: HomeID, since: Instant, at now: Instant) -> Bool {
        new <= current || since.duration(to: now) >= collisionWindow
    }

    /// Returns the delay before the next round of attempts: up to 8 s for about ten minutes, and then one minute.
    public static func backoff(afterFailures failures: Int) -> Duration {
        failures > 60 ? .seconds(60) : Backoff(from: .milliseconds(250), to: .seconds(8)).delay(doublings: failures)
    }

    /// Returns the addresses to try for one name: at most four, with IPv4 and IPv6 taking turns. Each round starts with
    /// another one, so that all are tried in the end.
    public static func order(_ addresses: [IPAddress], round: Int) -> [IPAddress] {
        let (first, second) = (
            addresses.filter { $0.isIPv4 == addresses[0].isIPv4 }, addresses.filter { $0.isIPv4 != addresses[0].isIPv4 }
        )
        let mixed = addresses.indices.flatMap { first.dropFirst($0).prefix(1) + second.dropFirst($0).prefix(1) }
        return Array((mixed + mixed).dropFirst(round % max(mixed.count, 1)).prefix(min(4, mixed.count)))
    }
}
