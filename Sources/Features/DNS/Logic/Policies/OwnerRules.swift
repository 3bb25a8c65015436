internal import HomeRecords
internal import Wire

/// What the home does that has the names: it follows its addresses, answers challenges, keeps the list of reachable
/// homes, and offers the names to a preferred home.
struct OwnerRules: Sendable {
    private let since: Instant
    private var hold = AddressHold()
    private var challenge: (value: OwnerRecord.Challenge, seenAt: Instant)?

    init(since: Instant) { self.since = since }

    mutating func plan(_ state: NameState, _ record: OwnerRecord, _ plan: inout FailoverPlan, _ view: HomeView) {
        let settings = view.settings
        if record.challenge != challenge?.value { challenge = record.challenge.map { ($0, view.now) } }
        (plan.report.isOwner, plan.report.successor) = (true, view.successor(ownedSince: since))
        plan.probes = view.ownerProbes
        plan.polledHomes = settings.others.filter { home in
            let isFailing = view.target(of: home).map { view.probes[$0].isFailing } == true
            return challenge != nil || home == plan.report.successor || isFailing && record.reachable.contains(home)
        }
        if let challenger = challenger(in: view) { plan.probes.append((challenger, FailoverTiming.probeInterval)) }
        if view.ownVerdict == false { plan.trouble = .unreachable }

        plan.addStaleReads(of: state)
        var next = record
        next.addresses = hold.addresses(replacing: record.addresses, in: view)
        if next.addresses.probed == nil { next.addresses = record.addresses }
        (next.owner, next.ttl) = (settings.own, settings.ttl)
        let isNewTerm = next != record
        if isNewTerm { next.term = record.nextTerm }
        // A challenge is about the address that the standby has probed.
        if challenge != nil, next.addresses.probed != record.addresses.probed || shouldAnswer(in: view) {
            next.challenge = nil
        }
        next.reachable = Self.reachableHomes(after: record.reachable, in: view, challenger: challenger(in: view))
        let changesAddresses = isNewTerm || !state.points(to: next.addresses)
        if next != record || changesAddresses {
            // A change of the list alone can wait, so that one write has several.
            let isUrgent = changesAddresses || record.challenge != nil
            plan.add(state.write(next, includingAddresses: changesAddresses), isUrgent: isUrgent)
        }
        if !settings.isAlone, state.textReading.isDue(after: FailoverTiming.ownerPollInterval, at: view.now) {
            plan.add(.readTexts(name: state.name))
        }
    }

    private func challenger(in view: HomeView) -> ProbeTarget? {
        guard let value = challenge?.value, view.settings.others.contains(value.home) else { return nil }
        return ProbeTarget(home: value.home, address: value.address)
    }

    /// Whether the owner keeps the names. It gives way if it can't serve, or if the fault is on its side: a home that
    /// can't reach it can itself be reached. If only the line between two homes is cut, probes fail in both directions.
    private func shouldAnswer(in view: HomeView) -> Bool {
        guard let seenAt = challenge?.seenAt, let challenger = challenger(in: view) else { return true }
        guard view.canServe else { return false }
        if view.ownVerdict == true || view.hasElapsed(FailoverTiming.challengeLifetime, since: seenAt) { return true }
        let isOtherReachable = view.complainants.contains { home in
            view.target(of: home).map { view.probes[$0].works } == true
                || view.freshReport(of: home)?.observation(of: challenger) == true
        }
        return !isOtherReachable && view.probes[challenger].failures > 0
    }

    /// Returns the homes that may take the names over. A home that is merely offline stays in the list.
    static func reachableHomes(after old: [HomeID], in view: HomeView, challenger: ProbeTarget? = nil) -> [HomeID] {
        view.settings.homes.filter { home in
            if let challenger, challenger.home == home, view.probes[challenger].works { return true }
            guard let target = view.target(of: home) else { return old.contains(home) }
            let probe = view.probes[target]
            return probe.works || view.verdict(on: target) == true || old.contains(home) && !probe.isClosed
        }.sorted()
    }
}
