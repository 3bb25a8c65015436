public import HomeRecords
public import Wire

/// Dynamic DNS and DNS failover for one home, as a state machine without sockets or clocks.
///
/// It keeps nothing that must survive it: what the homes agree on is at the DNS provider, and every write there is a
/// compare-and-swap. So it may be stopped at any moment, and two may run for one home.
public struct Failover: Sendable {
    /// An input.
    public enum Event: Hashable, Sendable {
        /// Time has passed. See ``FailoverTiming/tick``.
        case tick
        /// The result of the lookup of this home's public addresses.
        case addresses(AddressPair)
        /// Whether a node of this home can serve visitors.
        case canServe(Bool)
        /// The homes to which there is a link.
        case connected(Set<HomeID>)
        /// Another home has sent its report, or has responded with it.
        case report(FailoverReport, from: HomeID)
        /// A probe has ended. It works if the right home answered that it serves.
        case probed(ProbeTarget, works: Bool)
        /// The call to the provider has ended.
        case called(ProviderResult)
    }

    /// An output.
    public enum Action: Hashable, Sendable {
        /// Call the provider, and pass in the result. Only one call runs at a time.
        case call(ProviderCall)
        /// Probe an address within ``FailoverTiming/probeTimeout``, and pass in the result.
        case probe(ProbeTarget)
        /// Send ``Failover/report`` to a home, and pass in its response if there is one.
        case exchange(with: HomeID)
        /// Look up the public addresses now, as they may have changed.
        case refreshAddresses
    }

    /// What this home tells the others.
    public private(set) var report = FailoverReport()
    private var view: HomeView
    private var policy: any FailoverPolicy
    private var pacer: CallPacer
    private var isolator: FailureIsolator
    private var random: SeededGenerator
    private var runningCall: ProviderCall?
    private var trouble: FailoverStatus.Trouble?
    private var sent: [HomeID: (report: FailoverReport, at: Instant)] = [:]

    /// Creates a state machine that knows nothing yet.
    public init(_ settings: FailoverSettings, seed: UInt64, at now: Instant) {
        view = HomeView(settings: settings, startedAt: now, now: now)
        policy = settings.hasWitness ? WitnessPolicy(settings) : BestEffortPolicy(settings)
        (pacer, random) = (CallPacer(homeCount: settings.homes.count, now: now), SeededGenerator(seed: seed))
        isolator = FailureIsolator(settings)
    }

    /// The state for `bramble status`.
    public var status: FailoverStatus {
        var status = FailoverStatus(
            names: policy.statuses(in: view), trouble: trouble, providerProblem: pacer.problem, in: view)
        status.isStale = pacer.errorCount > 0
        return status
    }

    /// Handles an event, and returns what to do.
    public mutating func handle(_ event: Event, at now: Instant) -> [Action] {
        view.now = now
        apply(event)
        let plan = policy.plan(in: view, pacer: pacer, using: &random)
        var actions = view.probes.schedule(plan.probes, at: now).map(Action.probe)
        if plan.trouble == .unreachable, trouble != .unreachable { actions.append(.refreshAddresses) }
        trouble = plan.trouble

        report = plan.report
        (report.addresses, report.canServe) = (view.addresses, view.canServe)
        report.observations = view.probes.observations
        for home in view.settings.homes where view.connected.contains(home) && isExchangeDue(with: home, plan) {
            sent[home] = (report, now)
            actions.append(.exchange(with: home))
        }

        guard runningCall == nil else { return actions }
        if plan.urgentCall == nil { pacer.noteIdle() }
        if let call = (plan.urgentCall ?? plan.routineCall).map({ isolator.control(before: $0) ?? $0 }),
            pacer.admit(call, isUrgent: plan.urgentCall != nil, isOwner: report.isOwner, at: now)
        {
            runningCall = call
            actions.append(.call(call))
        }
        return actions
    }

    private func isExchangeDue(with home: HomeID, _ plan: FailoverPlan) -> Bool {
        guard let last = sent[home] else { return true }
        if last.report != report { return view.hasElapsed(.milliseconds(500), since: last.at) }
        let isPolled =
            plan.polledHomes.contains(home)
            || view.reports[home] == nil && !view.hasElapsed(.seconds(30), since: view.startedAt)
        // The slow exchange makes up for a lost one.
        return view.hasElapsed(isPolled ? FailoverTiming.probeInterval : .seconds(120), since: last.at)
    }

    private mutating func apply(_ event: Event) {
        switch event {
        case .tick: break
        case .addresses(let found): view.addresses = AddressPair(found.all.filter(view.settings.writes))
        case .canServe(let canServe): view.canServe = canServe
        case .connected(let homes):
            view.connected = homes
            sent = sent.filter { homes.contains($0.key) }
        case .probed(let target, let works): view.probes.finish(target, works: works)
        case .report(let new, let home):
            guard view.settings.others.contains(home) else { return }
            let old = view.reports.updateValue((new, view.now), forKey: home)?.report
            if new.canServe { view.probes.noteReport(from: home, at: view.now) }
            let isSameRecord = { (other: FailoverReport?) in
                other?.witnessName == new.witnessName && other?.revision == new.revision
            }
            // A home that has just started has no witness record yet.
            if !isSameRecord(old), !isSameRecord(report), !new.witnessName.isEmpty || old?.witnessName.isEmpty == false
            {
                policy.noteChange(ofWitness: new.witnessName)
            }
        case .called(let result):
            guard let call = runningCall else { return }
            runningCall = nil
            finish(call, with: result)
        }
    }

    private mutating func finish(_ call: ProviderCall, with result: ProviderResult) {
        var result = result
        let isWitness = call.name == report.witnessName && !view.settings.isAlone
        switch isolator.classify(result, of: call, isWitness: isWitness) {
        case .general: pacer.finish(result, at: view.now, using: &random)
        case .undecided: break
        case .isolated(let reason):
            result = .refused(reason)
            pacer.forgetErrors()
        }
        policy.apply(result, of: call, in: view)
    }
}
