internal import HomeRecords
internal import Wire

/// Decides what a home does about its names.
protocol FailoverPolicy: Sendable {
    /// Returns what the home wants to do now. It is asked after every event, and its call may have to wait.
    mutating func plan(in view: HomeView, pacer: CallPacer, using random: inout SeededGenerator) -> FailoverPlan
    /// Takes note of the result of a call.
    mutating func apply(_ result: ProviderResult, of call: ProviderCall, in view: HomeView)
    /// Takes note that another home has seen other records than this one.
    mutating func noteChange(ofWitness name: String)
    /// The state of each name, in the order of the settings.
    func statuses(in view: HomeView) -> [NameStatus]
}

/// What a home wants to do, and what it tells the others.
struct FailoverPlan {
    /// The call that failover or an address depends on.
    private(set) var urgentCall: ProviderCall?
    /// The call to make when there is no urgent one.
    private(set) var routineCall: ProviderCall?
    var probes: [(target: ProbeTarget, interval: Duration)] = []
    /// The homes whose reports must be fresh.
    var polledHomes: [HomeID] = []
    /// The report, without what the view and the probes add.
    var report = FailoverReport()
    /// What is wrong between the homes.
    var trouble: FailoverStatus.Trouble?

    /// Adds a call. The first one of each urgency counts.
    mutating func add(_ call: @autoclosure () -> ProviderCall, isUrgent: Bool = true) {
        if isUrgent { urgentCall = urgentCall ?? call() } else { routineCall = routineCall ?? call() }
    }

    /// Adds urgent reads of what may have changed. They come before any write that is added later.
    mutating func addStaleReads(of state: NameState) {
        if state.textReading.isStale { add(.readTexts(name: state.name)) }
        if state.addressReading.isStale { add(.readAddresses(name: state.name)) }
    }

    /// Adds the reads that are due for a name. What may have changed is urgent if `isNeeded`.
    mutating func addReads(of state: NameState, every interval: Duration, isNeeded: Bool, in view: HomeView) {
        let conflict = state.conflict(view.settings)
        var interval = conflict == nil && !state.usesRoute53 ? interval : FailoverTiming.conflictInterval
        // A joining home may read a record before the first home has written its new ID into it.
        if conflict == .otherBramble, !view.hasElapsed(interval, since: view.startedAt) {
            interval = FailoverTiming.catchUpInterval
        }
        if state.textReading.isDue(after: interval, at: view.now) {
            add(.readTexts(name: state.name), isUrgent: isNeeded && state.textReading.isStale)
        }
        if conflict != .otherBramble, !state.usesRoute53, state.addressReading.isDue(after: interval, at: view.now) {
            add(.readAddresses(name: state.name), isUrgent: isNeeded && state.addressReading.isStale)
        }
    }
}
