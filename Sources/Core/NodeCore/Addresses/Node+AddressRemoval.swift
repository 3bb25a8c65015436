internal import VRRP
public import Wire

/// Rate-limits restoring and logging when another program keeps removing a floating address from its interface.
struct AddressRemovalLimiter: Sendable {
    private var recentRestores: [Instant] = []
    private var unloggedCount = 0
    private var lastLoggedAt: Instant?

    /// How many times per second the address is restored immediately. Further restores are delayed.
    static let maxImmediateRestores = 4
    /// The delay of a restore beyond that limit.
    static let restoreDelay = Duration.milliseconds(50)
    /// The minimum time between log messages.
    static let logInterval = Duration.seconds(60)

    /// Records one removal.
    /// - Returns: Whether to restore the address now, and the number of removals to log (nil for no log message).
    mutating func recordRemoval(at now: Instant) -> (shouldRestore: Bool, countToLog: Int?) {
        recentRestores.removeAll { $0.advanced(by: .seconds(1)) <= now }
        let shouldRestore = recentRestores.count < Self.maxImmediateRestores
        if shouldRestore { recentRestores.append(now) }
        unloggedCount += 1
        if let lastLoggedAt, lastLoggedAt.advanced(by: Self.logInterval) > now { return (shouldRestore, nil) }
        defer { (unloggedCount, lastLoggedAt) = (0, now) }
        return (shouldRestore, unloggedCount)
    }
}

extension Node {
    /// Reports that a floating address disappeared from its interface although this node did not release it.
    ///
    /// `program` names the program that removed it, if known. The address may instead have expired while this process
    /// was stalled, and another node may have taken over. So the virtual router's timers run first, which lets it
    /// detect the stall and step down.
    public mutating func addressRemoved(_ ip: IPAddress, by program: String? = nil, at now: Instant) -> [Action] {
        guard !isStopped, let index = routers.firstIndex(where: { $0.contains(ip) }) else { return [] }
        var actions: [Action] = []
        handleRouterDeadline(index, at: now, into: &actions)
        perform(routers[index].vrrp.handleAddressesLost(at: now), of: index, at: now, into: &actions)
        guard routers[index].vrrp.state == .active else { return actions }
        for address in routers[index].addresses where address.ip == ip {
            let decision = removalLimiters[ip, default: AddressRemovalLimiter()].recordRemoval(at: now)
            if let times = decision.countToLog {
                actions.append(.log(.addressRemoved(address, by: program, times: times)))
            }
            if decision.shouldRestore {
                actions += [.claim(address), .announce(address)]
            } else {
                let restoreAt = now.advanced(by: AddressRemovalLimiter.restoreDelay)
                routers[index].renewAt = min(routers[index].renewAt ?? restoreAt, restoreAt)
            }
        }
        return actions
    }
}
