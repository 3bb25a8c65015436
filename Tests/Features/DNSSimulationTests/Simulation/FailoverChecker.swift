import Wire

@testable import DNSFailover
@testable import HomeRecords

/// Checks a run against what is true in the world, which the homes can't see.
final class FailoverChecker {
    /// The history of one home.
    private struct History {
        /// When it last had a fault of its own, or a new address.
        var faultAt = Instant.zero
        /// When it last couldn't answer a challenge.
        var muteAt = Instant.zero
        /// When it last had been down long enough for the owner's probes to notice.
        var outageAt = Instant.zero
        var downSeconds = 0
        var hasEverWorked = false
        var lease: UInt32 = 0
    }

    private unowned let world: FailoverWorld
    private let names: [String]
    private let foreign: [String: SimulatedProvider.Records]
    private var histories: [History]
    private var lineCutAt = Instant.zero

    /// Starts watching. `names` are those that Bramble may change.
    init(_ world: FailoverWorld, names: [String]) {
        (self.world, self.names) = (world, names)
        foreign = world.provider.names.filter { !names.contains($0.key) }
        histories = world.homes.map { _ in History() }
        world.onSecond = { [weak self] in self?.observe() }
        world.onMove = { [weak self] in self?.check($0) }
    }

    private func observe() {
        let isProviderDown = world.provider.errorRate > 0 || world.now < world.provider.throttledUntil
        if !world.cutLines.isEmpty { lineCutAt = world.now }
        for home in world.homes {
            var history = histories[home.index]
            if !home.works || home.lease != history.lease { history.faultAt = world.now }
            if isProviderDown || home.workers.count != 1 { history.muteAt = world.now }
            // A worker that is down for long doesn't follow its home's address, so that is a fault, too.
            if home.workers.isEmpty, !isPublished(home) { history.faultAt = world.now }
            if isProviderDown, !isPublished(home) { history.faultAt = world.now }
            history.downSeconds = home.works ? 0 : history.downSeconds + 1
            if history.downSeconds >= 25 { history.outageAt = world.now }
            (history.hasEverWorked, history.lease) = (history.hasEverWorked || home.works, home.lease)
            histories[home.index] = history
        }
    }

    private func isPublished(_ home: SimulatedHome, as name: String = FailoverWorld.name) -> Bool {
        world.provider.names[name]?.addresses.filter(\.isIPv4) == [home.ipv4]
    }

    private func check(_ move: FailoverWorld.Move) {
        func isRecent(_ time: Instant) -> Bool { time.duration(to: move.at) < .seconds(60) }
        // Only the first home may take names without a probe, and only if they have no working address.
        let isUnverified = move.to == 0 && (move.from == nil || !world.settings.hasWitness)
        if !histories[move.to].hasEverWorked, !isUnverified { world.violate("home \(move.to) was never reachable") }
        guard let from = move.from, world.settings.hasWitness else { return }
        if world.provider.names[FailoverWorld.name]?.owner?.reason == .failback {
            let since = max(histories[move.to].outageAt, world.moves.dropLast().last?.decidedAt ?? .zero)
            if move.to > from || since.duration(to: move.at) < world.settings.failBackDelay - .seconds(1) {
                world.violate("the names return to home \(move.to) too early")
            }
        } else if !isRecent(histories[from].faultAt), !(isRecent(lineCutAt) && isRecent(histories[from].muteAt)) {
            world.violate("home \(from) loses the names although it works")
        }
    }

    /// Checks the state after a time without new faults.
    func checkEnd(calmSince: Instant) {
        let moves = world.moves.filter { $0.at >= calmSince }
        let isFlapping = Set(moves.map(\.to)).count < moves.count || moves.contains { $0.to == moves.first?.from }
        if isFlapping { world.violate("the record flaps") }
        if let better = betterOwner() { world.violate("the names should point to home \(better)") }
        if let owner = world.owner.map({ world.homes[$0] }), owner.works,
            world.settings.hasWitness || world.homes.count == 1
        {
            for name in names where !isPublished(owner, as: name) { world.violate("\(name) has an old address") }
            let expected = Set(owner.addresses(of: owner.workers.first?.number ?? 0).all)
            for name in names where Set(world.provider.names[name]?.addresses ?? []) != expected {
                world.violate("\(name) has a wrong AAAA record")
            }
        }
        for (name, records) in foreign where world.provider.names[name] != records {
            world.violate("the foreign name \(name) was changed")
        }
        if world.provider.names[FailoverWorld.name]?.texts.contains("v=spf1 -all") != true {
            world.violate("a foreign TXT value was deleted")
        }
        // Cloudflare's limit, and Route 53's five a second apart from short bursts.
        if world.provider.peakRequests(within: .seconds(300)) > 1200
            || world.provider.peakRequests(within: .seconds(30)) > 150
        {
            world.violate("the rate limit is exceeded")
        }
    }

    /// A home that should have the names, because the provider and a probe can tell that.
    private func betterOwner() -> Int? {
        let all = world.homes.indices
        let working = all.filter { world.homes[$0].works }
        func isProbed(_ home: Int) -> Bool { all.count == 1 || all.contains { world.canTalk($0, home) } }
        guard let owner = world.owner else { return working.first(where: isProbed) }
        // Without a witness, only homes that see each other can agree.
        guard world.settings.hasWitness || world.cutLines.isEmpty && world.homes.allSatisfy(\.isOnline) else {
            return nil
        }
        if world.homes[owner].works { return working.first { $0 < owner && world.canTalk($0, owner) } }
        if world.homes[owner].isOnline, world.homes[owner].canServe {
            return working.first { world.canTalk($0, owner) }
        }
        // Only the witness record's list is kept current.
        let witness = names.sorted().compactMap { world.provider.names[$0]?.owner }.max { $0.term < $1.term }
        let listed = witness?.reachable ?? []
        return working.first { isProbed($0) || listed.contains(world.homes[$0].id) }
    }
}
