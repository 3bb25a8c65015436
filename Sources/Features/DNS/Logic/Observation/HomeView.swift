internal import HomeRecords
internal import Wire

/// What a home knows apart from the DNS records: its own state, its probes, and the reports of the others.
struct HomeView: Sendable {
    let settings: FailoverSettings
    let startedAt: Instant
    var now: Instant
    /// This home's addresses, of the versions that are written.
    var addresses = AddressPair()
    var canServe = false
    var probes = ProbeTracker()
    /// The homes to which there is a link. A link that was cut counts until it times out.
    var connected: Set<HomeID> = []
    /// The last report of each home.
    var reports: [HomeID: (report: FailoverReport, at: Instant)] = [:]

    /// Whether `duration` has passed since `start`.
    func hasElapsed(_ duration: Duration, since start: Instant) -> Bool { start.duration(to: now) >= duration }

    /// A home's report, if it is recent enough to be evidence.
    func freshReport(of home: HomeID) -> FailoverReport? {
        reports[home].flatMap { hasElapsed(FailoverTiming.reportLifetime, since: $0.at) ? nil : $0.report }
    }

    /// The address at which a home is probed, as far as it is known.
    func target(of home: HomeID) -> ProbeTarget? {
        (home == settings.own ? addresses : reports[home]?.report.addresses)?.probed.map {
            ProbeTarget(home: home, address: $0)
        }
    }

    /// What the other homes say about a target: true if any reaches it, false if all that know fail, else nil.
    func verdict(on target: ProbeTarget?) -> Bool? {
        guard let target else { return nil }
        var verdict: Bool?
        for home in settings.homes where verdict != true {
            verdict = freshReport(of: home)?.observation(of: target) ?? verdict
        }
        return verdict
    }

    /// What the other homes say about this one.
    var ownVerdict: Bool? { verdict(on: target(of: settings.own)) }

    /// The homes that say that they can't reach this one.
    var complainants: [HomeID] {
        guard let own = target(of: settings.own) else { return [] }
        return settings.homes.filter { freshReport(of: $0)?.observation(of: own) == false }
    }

    /// The probes of all other homes whose address is known.
    func probesOfOthers(_ interval: (HomeID) -> Duration) -> [(target: ProbeTarget, interval: Duration)] {
        settings.others.compactMap { home in target(of: home).map { ($0, interval(home)) } }
    }

    /// The probes that the owner runs.
    var ownerProbes: [(target: ProbeTarget, interval: Duration)] {
        let complainants = complainants
        return probesOfOthers { home in
            if complainants.contains(home) { return FailoverTiming.probeInterval }
            let isCandidate = settings.preferred.contains(home)
            return isCandidate ? FailoverTiming.candidateProbeInterval : FailoverTiming.standbyProbeInterval
        }
    }

    /// The first preferred home that works, once it has done so for the fail-back delay, all of it after `ownedSince`.
    /// Later homes aren't offered the names meanwhile, so that they move only once.
    func successor(ownedSince: Instant) -> HomeID? {
        for home in settings.preferred where connected.contains(home) && reports[home]?.report.isEligible == true {
            guard let state = target(of: home).map({ probes[$0] }), let since = state.workingSince else { continue }
            return state.works && hasElapsed(settings.failBackDelay, since: max(since, ownedSince)) ? home : nil
        }
        return nil
    }

    /// How long this home lets preferred ones go first when `owner` has failed: `ifEligible` if one says that it will
    /// take over, and `ifSilent` if there is one that says nothing.
    func delayForPreferred(than owner: HomeID?, ifEligible: Duration, ifSilent: Duration) -> Duration {
        let reports = settings.preferred.filter { $0 != owner }.map(freshReport)
        if reports.contains(where: { $0?.isEligible == true }) { return ifEligible }
        return reports.contains { $0 == nil } ? ifSilent : .zero
    }
}
