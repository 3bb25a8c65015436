internal import HomeRecords
internal import Wire

/// Dynamic DNS and failover for providers that can only set addresses: DuckDNS and dyndns2.
///
/// The address of the first name says which home has the names. Without a witness, a standby can't tell a dead owner
/// from a cut line, and takes over in both cases. But a home only takes the names from an address that it has seen
/// working, so the former owner doesn't take them back.
struct BestEffortPolicy: FailoverPolicy {
    /// How long the probes of the owner must fail.
    private static let takeoverDelay = Duration.seconds(30)
    /// How much longer a home waits for each preferred home that may go first.
    private static let stagger = Duration.seconds(30)
    /// The time between two updates of a name. deSEC allows a zone two in two minutes.
    private static let updateInterval = Duration.seconds(60)
    /// How often a failed update is repeated without waiting for `updateInterval`.
    private static let maxQuickRetries = 2
    /// How long name servers may still have the old address after an update.
    private static let propagationTime = Duration.seconds(120)
    /// Providers block clients that repeat an update without need.
    private static let holdTime = Duration.seconds(3600)
    /// How often a name that can expire is updated without a change. Dyn counts a shorter interval as abuse. A new
    /// worker doesn't know when that last happened, so it begins after `holdTime` where that is allowed.
    private static let refreshInterval = Duration.seconds(28 * 86400)

    /// The shared names, and then the home's own one.
    private var states: [NameState]
    private var updatedAt: [String: Instant] = [:]
    /// The number of failed updates in a row for each name, and the time and reason of the last one.
    private var failures: [String: (count: Int, at: Instant, reason: String)] = [:]
    /// The first name that can be changed.
    private var firstIndex: Int?
    /// The address that the first name had when it was last looked at.
    private var seenAddress: IPAddress??
    private var ownedSince: Instant?
    /// Whether this home may take the names from `seenAddress`.
    private var mayTake = true
    /// What other homes last said about this home's address.
    private var isReachable: Bool?

    init(_ settings: FailoverSettings) {
        states = (settings.names + [settings.ownName].compactMap { $0 }).map { name in
            var state = NameState(name)
            state.textReading = NameState.Reading(at: .zero, isStale: false)
            return state
        }
    }

    mutating func plan(in view: HomeView, pacer: CallPacer, using random: inout SeededGenerator) -> FailoverPlan {
        var plan = FailoverPlan()
        let settings = view.settings
        if view.canServe, let verdict = view.ownVerdict { isReachable = verdict }
        let usable = settings.names.indices.filter { states[$0].conflict(settings) == nil }
        let first = usable.first { isWritable(states[$0]) } ?? usable.first
        if let first, first != firstIndex { (firstIndex, seenAddress) = (first, nil) }
        var takesOver = false
        if let first, states[first].addressReading.at != nil {
            takesOver = planRole(states[first], &plan, view, wasOffline: pacer.errorCount >= 3)
        }
        for index in states.indices {
            let isShared = index < settings.names.count
            if index == first && takesOver || !isShared || ownedSince != nil {
                planUpdate(at: index, isTakeover: isShared && ownedSince == nil, &plan, view)
            } else {
                states[index].hold = AddressHold()
            }
            let isWatched = index == first && !settings.isAlone || states[index].conflict(settings) != nil
            let interval = isWatched ? .seconds(15) : FailoverTiming.verifyInterval
            if states[index].addressReading.isDue(after: interval, at: view.now) {
                plan.add(.readAddresses(name: states[index].name), isUrgent: false)
            }
        }
        return plan
    }

    /// Whether the name's updates were neither refused nor kept failing.
    private func isWritable(_ state: NameState) -> Bool {
        state.writeRefusal == nil && failures[state.name]?.count ?? 0 <= Self.maxQuickRetries
    }

    /// Finds out who has the names, and returns whether this home should take them.
    private mutating func planRole(_ state: NameState, _ plan: inout FailoverPlan, _ view: HomeView, wasOffline: Bool)
        -> Bool
    {
        let settings = view.settings
        let address = AddressPair(state.addresses.filter(settings.writes)).probed
        if seenAddress != .some(address) {
            mayTake = seenAddress == nil
            (seenAddress, ownedSince) = (.some(address), nil)
        }
        // The names may have moved while this home was offline, and their new owner may have failed since.
        if wasOffline { mayTake = true }
        if settings.isAlone || address != nil && address == view.addresses.probed {
            ownedSince = ownedSince ?? view.now
        }
        (plan.report.witnessName, plan.report.revision) = (state.name, FNV1a.hash64(address?.bytes ?? []))
        if let ownedSince {
            (plan.report.isOwner, plan.report.successor) = (true, view.successor(ownedSince: ownedSince))
            (plan.probes, plan.polledHomes) = (view.ownerProbes, [plan.report.successor].compactMap { $0 })
            if view.ownVerdict == false { plan.trouble = .unreachable }
            return false
        }

        let owner = settings.others.first { address != nil && view.target(of: $0)?.address == address }
        let isUsable = view.canServe && address.map(view.addresses.hasVersion) ?? (view.addresses.probed != nil)
        let isOverdue = view.hasElapsed(FailoverTiming.unverifiedClaimDelay, since: view.startedAt)
        plan.report.isEligible = isUsable && isReachable ?? (settings.preferred.isEmpty && isOverdue)
        let offer = owner.flatMap(view.freshReport)
        if plan.report.isEligible, offer?.successor == settings.own { return true }
        var failingSince = view.startedAt
        if let target = address.map({ ProbeTarget(home: nil, address: $0) }) {
            plan.probes = [(target, FailoverTiming.probeInterval)]
            let probe = view.probes[target]
            // An owner that reaches this home shows that the line isn't cut.
            if probe.works || view.target(of: settings.own).flatMap({ offer?.observation(of: $0) }) == true {
                mayTake = true
            }
            guard probe.isFailing, let since = probe.failingSince else { return false }
            failingSince = since
        }
        plan.probes += view.probesOfOthers { _ in FailoverTiming.candidateProbeInterval }
        plan.polledHomes = settings.others
        // A home that says that it has the names at another address is about to update them.
        let isElsewhere = settings.others.contains { home in
            home != owner && view.freshReport(of: home)?.isOwner == true
        }
        // If every home says that it doesn't have the names, no line is cut and there is nobody to take turns with.
        if settings.others.allSatisfy({ view.freshReport(of: $0)?.isOwner == false }) { mayTake = true }
        let verdict = address.flatMap { view.verdict(on: ProbeTarget(home: owner, address: $0)) }
        let ahead = settings.preferred.count { $0 != owner && view.freshReport(of: $0)?.isEligible != false }
        // The first home takes a name without an address at once. The others wait, as it may not be verified yet.
        let delay = (address == nil && settings.preferred.isEmpty ? .zero : Self.takeoverDelay) + Self.stagger * ahead
        guard verdict != true, !isElsewhere, view.hasElapsed(delay, since: failingSince) else { return false }
        if let owner, !plan.report.isEligible || !mayTake { plan.trouble = .cannotReplace(owner) }
        return plan.report.isEligible && mayTake
    }

    private mutating func planUpdate(at index: Int, isTakeover: Bool, _ plan: inout FailoverPlan, _ view: HomeView) {
        let state = states[index]
        guard state.addressReading.at != nil, state.conflict(view.settings) == nil, state.mayWrite(at: view.now) else {
            return
        }
        if let failure = failures[state.name], failure.count > Self.maxQuickRetries,
            !view.hasElapsed(Self.updateInterval, since: failure.at)
        {
            return
        }
        let current = AddressPair(state.addresses.filter(view.settings.writes))
        var wanted =
            isTakeover
            ? view.addresses : states[index].hold.addresses(replacing: current, in: view, delay: Self.holdTime)
        // An address of the other version is only kept along with this home's own, and not with another home's.
        let isOthers = view.settings.others.contains { view.reports[$0]?.report.addresses == current }
        if isOthers, wanted != current { wanted = view.addresses }
        let firstDelay = view.settings.allowsEarlyRefresh ? Self.holdTime : Self.refreshInterval
        let isIdle =
            updatedAt[state.name].map { view.hasElapsed(Self.refreshInterval, since: $0) }
            ?? view.hasElapsed(firstDelay, since: view.startedAt)
        // The name servers may not show yet that another home has taken over.
        let isSettled =
            view.settings.isAlone || view.canServe && view.ownVerdict != false && plan.report.successor == nil
        let needsRefresh = view.settings.namesExpire && isIdle && isSettled && current.probed == view.addresses.probed
        guard view.addresses.probed != nil, wanted != current || needsRefresh,
            updatedAt[state.name].map({ view.hasElapsed(Self.updateInterval, since: $0) }) ?? true
        else { return }
        guard !state.addressReading.isDue(after: .seconds(5), at: view.now) else {
            return plan.add(.readAddresses(name: state.name))
        }
        let kept = state.addresses.filter { !view.settings.writes($0) || !isOthers && !wanted.hasVersion(of: $0) }
        plan.add(.write(name: state.name, texts: nil, addresses: .init(old: state.addresses, new: wanted.all + kept)))
    }

    mutating func apply(_ result: ProviderResult, of call: ProviderCall, in view: HomeView) {
        guard let index = states.firstIndex(where: { $0.name == call.name }) else { return }
        var result = result
        if case .write = call, result == .done { (updatedAt[call.name], failures[call.name]) = (view.now, nil) }
        if case .write = call, case .failed(let reason) = result {
            failures[call.name] = ((failures[call.name]?.count ?? 0) + 1, view.now, reason)
        }
        if case .addresses = result, let at = updatedAt[call.name], !view.hasElapsed(Self.propagationTime, since: at) {
            result = .addresses(states[index].addresses)
        }
        states[index].apply(result, of: call, at: view.now)
    }

    mutating func noteChange(ofWitness name: String) {
        for index in states.indices where states[index].name == name { states[index].addressReading.isStale = true }
    }

    func statuses(in view: HomeView) -> [NameStatus] {
        states.map { state in
            let home = view.settings.homes.first {
                view.target(of: $0).map { state.addresses.contains($0.address) } == true
            }
            let standby = view.settings.homes.filter { other in
                other != home && state.name != view.settings.ownName
                    && (other == view.settings.own ? isReachable : view.reports[other]?.report.isEligible) == true
            }
            var status = NameStatus(state, home: home, standby: standby, settings: view.settings)
            if let failure = failures[state.name], failure.count > Self.maxQuickRetries,
                !view.hasElapsed(Self.updateInterval * 2, since: failure.at)
            {
                status.conflict = status.conflict ?? .refused(failure.reason)
            }
            return status
        }
    }
}
