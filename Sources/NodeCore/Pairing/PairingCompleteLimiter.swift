internal import Wire

/// Whom this node has told that the group is complete. What provokes that proves nothing of its sender, so no member is told
/// often.
struct PairingCompleteLimiter: Sendable {
    private var cooldowns: [SocketAddress: Instant] = [:]

    private static let minInterval = Duration.seconds(10)

    /// Whether to tell this address now. No more of them are noted than there are members.
    mutating func tryAcquire(for address: SocketAddress, among members: [SocketAddress], at now: Instant) -> Bool {
        guard members.contains(address) else { return false }
        cooldowns = cooldowns.filter { now < $0.value && members.contains($0.key) }
        guard cooldowns[address] == nil else { return false }
        cooldowns[address] = now.advanced(by: Self.minInterval)
        return true
    }
}
