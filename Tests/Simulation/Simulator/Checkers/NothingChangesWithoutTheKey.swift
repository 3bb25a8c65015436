import Wire

/// Checks that no datagram from a sender without the cluster key changes a host's state or causes more than a reply.
struct NothingChangesWithoutTheKey: Checker {
    private var checkedCount = 0
    let nextDeadline: Instant? = nil

    mutating func check(_ world: some WorldView, at now: Instant) -> Violation? {
        defer { checkedCount = world.forgeries.count }
        guard let forgery = world.forgeries.dropFirst(checkedCount).first(where: \.changedState) else { return nil }
        return violation(at: now, "a forged datagram changed \(forgery.to)")
    }
}
