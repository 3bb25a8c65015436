internal import VRRP
public import Wire

/// How often others have taken a floating address from its interface lately: a program that does it again and again is
/// neither fought without end nor complained of each time.
struct AddressRemovalLimiter: Sendable {
    private var recentRestores: [Instant] = []
    private var unloggedCount = 0
    private var lastLoggedAt: Instant?

    /// So many times a second the address is put back at once; after that, a little later each time.
    static let maxImmediateRestores = 4
    /// How much later.
    static let restoreDelay = Duration.milliseconds(50)
    /// How often people are told.
    static let logInterval = Duration.seconds(60)

    /// It has happened.
    /// - Returns: whether to put the address back now, and of how many times to tell people, if at all.
    mutating func recordRemoval(at now: Instant) -> (isPutBack: Bool, toldTimes: Int?) {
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
    /// A floating address vanished from the interface although this node had not released it. `culprit` names for people
    /// the program that took it, if that is known.
    ///
    /// A process that stood still lost it because its lease ended, and has been replaced since: its virtual router is
    /// asked first, finds that it overslept, and lets go.
    public mutating func addressRemoved(_ ip: IPAddress, by culprit: String? = nil, at now: Instant) -> [Action] {
        guard !isStopped, let index = routers.firstIndex(where: { $0.contains(ip) }) else { return [] }
        var actions: [Action] = []
        handleRouterDeadline(index, at: now, into: &actions)
        perform(routers[index].vrrp.handleAddressesLost(at: now), of: index, at: now, into: &actions)
        guard routers[index].vrrp.state == .active else { return actions }
        for address in routers[index].addresses where address.ip == ip {
            let verdict = removalLimiters[ip, default: AddressRemovalLimiter()].recordRemoval(at: now)
            if let times = verdict.toldTimes {
                actions.append(.log(.addressRemoved(address, by: culprit, times: times)))
            }
            if verdict.isPutBack {
                actions += [.claim(address), .announce(address)]
            } else {
                let soon = now.advanced(by: AddressRemovalLimiter.restoreDelay)
                routers[index].renewAt = min(routers[index].renewAt ?? soon, soon)
            }
        }
        return actions
    }
}
