internal import Wire

/// Rate-limits `pairingComplete` messages per member, because unauthenticated announcements trigger them.
struct PairingCompleteLimiter: Sendable {
    private var cooldowns: [SocketAddress: Instant] = [:]

    private static let minInterval = Duration.seconds(10)

    /// Returns whether to send to this address now, and starts its cooldown. Only members qualify, which bounds the
    /// table.
    mutating func tryAcquire(for address: SocketAddress, among members: [SocketAddress], at now: Instant) -> Bool {
        guard members.contains(address) else { return false }
        cooldowns = cooldowns.filter { now < $0.value && members.contains($0.key) }
        guard cooldowns[address] == nil else { return false }
        cooldowns[address] = now.advanced(by: Self.minInterval)
        return true
    }
}
