internal import HomeRecords
internal import Wire

/// Failover with the DNS provider as the witness.
///
/// Each name has an ``OwnerRecord``. The one with the highest term is the witness record: the homes contend for that
/// name alone, and its owner copies the outcome to the other names.
struct WitnessPolicy: FailoverPolicy {
    /// Sorted by name, so that all homes pick the same witness record among equal terms.
    private var shared: [NameState]
    private var ownName: NameState?
    private var owner: OwnerRules?
    private var standby: StandbyRules?
    /// Since when no linked home has had the names.
    private var vacantSince: Instant?

    init(_ settings: FailoverSettings) {
        shared = settings.names.sorted().map(NameState.init)
        ownName = settings.ownName.map(NameState.init)
    }

    mutating func plan(in view: HomeView, pacer: CallPacer, using random: inout SeededGenerator) -> FailoverPlan {
        var plan = FailoverPlan()
        let usable = shared.indices.filter { shared[$0].conflict(view.settings) == nil && !shared[$0].usesRoute53 }
        let candidates = usable.filter { shared[$0].mayWrite(at: view.now) }
        let newest = candidates.max { shared[$0].record?.term ?? 0 < shared[$1].record?.term ?? 0 }
        if let index = newest, shared.allSatisfy({ $0.textReading.at != nil }) {
            planWitness(at: index, &plan, view, pacer, &random)
            if plan.report.isOwner, !shared[index].textReading.isStale {
                planCopies(of: index, to: candidates.filter { $0 != index }, &plan)
            }
        }
        for index in shared.indices where shared[index].usesRoute53 { Self.planRoute53(&shared[index], &plan, view) }
        if var state = ownName {
            Self.planOwnName(&state, &plan, view)
            ownName = state
        }
        for state in shared where state.textReading.isStale {
            plan.add(.readTexts(name: state.name), isUrgent: view.settings.isAlone)
        }
        let term = newest.flatMap { shared[$0].record?.term } ?? 1
        for state in shared {
            let isBehind = state.record?.term ?? 0 < term
            let standbyInterval = isBehind ? FailoverTiming.catchUpInterval : FailoverTiming.standbyVerifyInterval
            let interval = plan.report.isOwner ? FailoverTiming.verifyInterval : standbyInterval
            plan.addReads(of: state, every: interval, isNeeded: plan.report.isOwner, in: view)
        }
        return plan
    }

    private mutating func planWitness(
        at index: Int, _ plan: inout FailoverPlan, _ view: HomeView, _ pacer: CallPacer, _ random: inout SeededGenerator
    ) {
        let (state, settings) = (shared[index], view.settings)
        (plan.report.witnessName, plan.report.revision) = (state.name, state.revision)
        if let record = state.record, settings.isOwn(record.owner) {
            var rules = owner ?? OwnerRules(since: view.now)
            rules.plan(state, record, &plan, view)
            (owner, standby, vacantSince) = (rules, nil, nil)
        } else if let record = state.record, settings.homes.contains(record.owner) {
            var rules = standby ?? StandbyRules()
            rules.plan(state, record, &plan, view, troubleUntil: pacer.troubleUntil, using: &random)
            (owner, standby, vacantSince) = (nil, rules, nil)
        } else {
            (owner, standby, vacantSince) = (nil, nil, vacantSince ?? view.now)
            Self.planClaim(state, vacantSince: vacantSince ?? view.now, &plan, view)
        }
    }

    /// Takes a name that nobody has, or that a removed home has.
    private static func planClaim(
        _ state: NameState, vacantSince: Instant, _ plan: inout FailoverPlan, _ view: HomeView
    ) {
        let settings = view.settings
        plan.probes = view.probesOfOthers { _ in FailoverTiming.probeInterval }
        plan.polledHomes = settings.others
        let isListed = state.record?.reachable.contains(settings.own) == true
        // The link may need the name to find this home, so the first home doesn't wait for a probe forever.
        let isOverdue =
            settings.preferred.isEmpty && view.hasElapsed(FailoverTiming.unverifiedClaimDelay, since: vacantSince)
        plan.report.isEligible =
            view.addresses.probed != nil
            && (settings.isAlone || view.canServe && view.ownVerdict ?? (isListed || isOverdue))
        if view.ownVerdict == false { plan.trouble = .unreachable }
        // A preferred home may still be looking for its address, or waiting for a probe.
        let delay =
            settings.preferred.isEmpty
            ? .zero : .seconds(15) + view.delayForPreferred(than: nil, ifEligible: .seconds(45), ifSilent: .zero)
        guard plan.report.isEligible, view.hasElapsed(delay, since: vacantSince) else { return }
        plan.addStaleReads(of: state)
        var record = OwnerRecord(
            owner: settings.own, addresses: view.addresses, ttl: settings.ttl,
            reason: state.record == nil ? .first : .removal, after: state.record)
        record.reachable = OwnerRules.reachableHomes(after: record.reachable, in: view)
        plan.add(state.write(record, includingAddresses: true))
    }

    /// Makes the other names point where the witness record says.
    private func planCopies(of index: Int, to others: [Int], _ plan: inout FailoverPlan) {
        guard var record = shared[index].record else { return }
        record.challenge = nil
        for state in others.lazy.map({ shared[$0] }) where state.isCurrent {
            if let old = state.record, old.term == record.term {
                guard old.owner == record.owner, old.addresses == record.addresses else {
                    // Homes with different lists of names have each reached this term. A higher one settles it.
                    record.term = record.nextTerm
                    return plan.add(shared[index].write(record, includingAddresses: false))
                }
                if state.points(to: record.addresses) { continue }
            }
            return plan.add(state.write(record, includingAddresses: true))
        }
    }

    /// Keeps this home's address current in Route 53's own failover.
    private static func planRoute53(_ state: inout NameState, _ plan: inout FailoverPlan, _ view: HomeView) {
        guard var record = state.record, !state.textReading.isStale, state.conflict(view.settings) == nil,
            state.mayWrite(at: view.now), let index = record.route53.firstIndex(where: { $0.home == view.settings.own })
        else { return }
        let addresses = state.hold.addresses(replacing: record.route53[index].addresses, in: view)
        if addresses != record.route53[index].addresses {
            record.route53[index].addresses = addresses
            plan.add(state.write(record, includingAddresses: false))
        } else if addresses.probed != nil, addresses != state.route53Addresses {
            plan.add(.updateRoute53(name: state.name, isPrimary: index == 0, addresses: addresses))
        }
    }

    /// Keeps the name current that always points to this home.
    private static func planOwnName(_ state: inout NameState, _ plan: inout FailoverPlan, _ view: HomeView) {
        let settings = view.settings
        plan.addReads(of: state, every: FailoverTiming.verifyInterval, isNeeded: true, in: view)
        let old = state.record.flatMap { settings.isOwn($0.owner) ? $0 : nil }
        guard state.isCurrent, state.conflict(settings) == nil, state.mayWrite(at: view.now), !state.usesRoute53,
            state.record.map({ settings.others.contains($0.owner) }) != true
        else { return }
        let addresses = state.hold.addresses(replacing: old?.addresses ?? AddressPair(), in: view)
        let isCurrent = old?.owner == settings.own && old?.addresses == addresses && old?.ttl == settings.ttl
        guard addresses.probed != nil, !isCurrent || !state.points(to: addresses) else { return }
        var record = OwnerRecord(
            owner: settings.own, addresses: addresses, ttl: settings.ttl,
            reason: old == nil && state.record != nil ? .removal : .first, after: state.record)
        if let old { (record.reason, record.previous) = (old.reason, old.previous) }
        plan.add(state.write(record, includingAddresses: true))
    }

    mutating func apply(_ result: ProviderResult, of call: ProviderCall, in view: HomeView) {
        if call.name == ownName?.name { ownName?.apply(result, of: call, at: view.now) }
        guard let index = shared.firstIndex(where: { $0.name == call.name }) else { return }
        let (term, wasRead) = (shared[index].record?.term, shared[index].textReading.at != nil)
        shared[index].apply(result, of: call, at: view.now)
        // An earlier name that has reached the same term is the witness.
        if case .texts = result, wasRead, shared[index].record?.term != term {
            for earlier in 0..<index { shared[earlier].textReading.isStale = true }
        }
    }

    mutating func noteChange(ofWitness name: String) {
        // Without a witness record, the other home's names all use Route 53's failover or are left alone.
        for index in shared.indices where shared[index].name == name || name.isEmpty {
            shared[index].textReading.isStale = true
        }
    }

    func statuses(in view: HomeView) -> [NameStatus] {
        let states = view.settings.names.compactMap { name in shared.first { $0.name == name } }
        let witness = shared.filter { $0.conflict(view.settings) == nil }.compactMap(\.record).max { $0.term < $1.term }
        let standby = view.settings.homes.filter { $0 != witness?.owner && witness?.reachable.contains($0) == true }
        var statuses = states.map { NameStatus($0, home: $0.record?.owner, standby: standby, settings: view.settings) }
        if let ownName {
            var status = NameStatus(ownName, home: ownName.record?.owner, standby: [], settings: view.settings)
            if let home = status.home, view.settings.others.contains(home) { status.conflict = .otherBramble }
            statuses.append(status)
        }
        return statuses
    }
}
