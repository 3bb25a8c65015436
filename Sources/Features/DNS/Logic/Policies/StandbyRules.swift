internal import HomeRecords
internal import Wire

/// What a home does while another one has the names: it probes that home, challenges it, and takes over.
struct StandbyRules: Sendable {
    /// Since when no home has been known to reach the owner.
    private var suspectedSince: Instant?
    /// The open challenge, and since when this home has seen it while it suspected the owner.
    private var challenge: (value: OwnerRecord.Challenge, seenAt: Instant)?
    /// When the owner was last seen to answer, while it was suspected.
    private var answeredAt: Instant?

    mutating func plan(
        _ state: NameState, _ record: OwnerRecord, _ plan: inout FailoverPlan, _ view: HomeView, troubleUntil: Instant,
        using random: inout SeededGenerator
    ) {
        let settings = view.settings
        let target = record.addresses.probed.map { ProbeTarget(home: record.owner, address: $0) }
        let isFailing = target.map { view.probes[$0].isFailing } ?? true
        let isEligible =
            view.canServe && view.addresses.probed != nil && view.ownVerdict ?? record.reachable.contains(settings.own)
        plan.report.isEligible = isEligible
        if let target { plan.probes = [(target, FailoverTiming.probeInterval)] }
        // The standbys only need to know about each other when one of them may have to take over.
        if isFailing {
            plan.probes += view.probesOfOthers { _ in FailoverTiming.candidateProbeInterval }
            plan.polledHomes = settings.others
        }

        let offer = view.freshReport(of: record.owner)
        // All standbys hear of a change at the same moment, so only those hurry that may have to act.
        let hasChallenged = record.challenge?.home == settings.own
        if isFailing && isEligible || hasChallenged || offer?.successor == settings.own {
            plan.addStaleReads(of: state)
        }
        if isEligible, offer?.successor == settings.own, offer?.revision == state.revision {
            plan.add(takeover(state, record, because: .failback, in: view))
        }
        guard isFailing, view.verdict(on: target) != true else {
            self = StandbyRules()
            if hasChallenged, target.map({ view.probes[$0].works }) == true {
                var withdrawn = record
                withdrawn.challenge = nil
                plan.add(state.write(withdrawn, includingAddresses: false))
            }
            if state.textReading.isDue(after: FailoverTiming.standbyPollInterval, at: view.now) {
                plan.add(.readTexts(name: state.name), isUrgent: false)
            }
            return
        }

        suspectedSince = suspectedSince ?? view.now
        if record.challenge != challenge?.value {
            if challenge != nil { answeredAt = view.now }
            challenge = record.challenge.map { ($0, view.now) }
        }
        if let seenAt = challenge?.seenAt, isEligible {
            let delay = view.delayForPreferred(than: record.owner, ifEligible: .seconds(15), ifSilent: .seconds(2))
            if view.hasElapsed(FailoverTiming.challengeTimeout + delay, since: max(seenAt, troubleUntil)) {
                plan.add(takeover(state, record, because: .failover, in: view))
            }
        }
        let isNext =
            isEligible && view.delayForPreferred(than: record.owner, ifEligible: .seconds(1), ifSilent: .zero) == .zero
        let pollInterval = isNext ? max(FailoverTiming.challengeInterval, .seconds(settings.homes.count)) : .seconds(15)
        if state.textReading.isDue(after: pollInterval, at: view.now) {
            plan.add(.readTexts(name: state.name), isUrgent: isNext)
        }
        if challenge == nil, !state.textReading.isStale, view.canServe, let address = view.addresses.probed,
            mayChallenge(isEligible, isNext, view)
        {
            var challenged = record
            challenged.challenge = .init(
                home: settings.own, nonce: .random(in: 0...999_999, using: &random), address: address)
            plan.add(state.write(challenged, includingAddresses: false))
        }
        if answeredAt != nil, !view.hasElapsed(.seconds(30), since: challenge?.seenAt ?? view.now) {
            plan.trouble = .separated(from: record.owner)
        } else if !isEligible, view.hasElapsed(.seconds(30), since: suspectedSince ?? view.now) {
            plan.trouble = .cannotReplace(record.owner)
        }
    }

    /// A home that may not take over challenges, too, but rarely: it tells the owner where to probe it.
    private func mayChallenge(_ isEligible: Bool, _ isNext: Bool, _ view: HomeView) -> Bool {
        guard let answeredAt else { return isNext || view.hasElapsed(.seconds(15), since: suspectedSince ?? view.now) }
        let interval: Duration = isNext ? FailoverTiming.challengeInterval : isEligible ? .seconds(30) : .seconds(300)
        return view.hasElapsed(interval, since: answeredAt)
    }

    private func takeover(_ state: NameState, _ old: OwnerRecord, because reason: OwnerRecord.Reason, in view: HomeView)
        -> ProviderCall
    {
        let record = OwnerRecord(
            owner: view.settings.own, addresses: view.addresses, ttl: view.settings.ttl, reason: reason, after: old)
        return state.write(record, includingAddresses: true)
    }
}
