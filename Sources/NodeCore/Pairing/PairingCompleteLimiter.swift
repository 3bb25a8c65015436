internal import Wire

/// Whom this node has told that the group is complete. What provokes that proves nothing of its sender, so no member is told
/// often.
struct CompleteNotices: Sendable {
    private var told: [SocketAddress: Instant] = [:]

    private static let spacing = Duration.seconds(10)

    /// Whether to tell this address now. No more of them are noted than there are members.
    mutating func begin(to address: SocketAddress, among members: [SocketAddress], at now: Instant) -> Bool {
        guard members.contains(address) else { return false }
        told = told.filter { now < $0.value && members.contains($0.key) }
        guard told[address] == nil else { return false }
        told[address] = now.advanced(by: Self.spacing)
        return true
    }
}
