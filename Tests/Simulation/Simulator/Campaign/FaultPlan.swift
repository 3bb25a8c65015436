import Wire

/// A schedule of faults and recoveries, with times relative to its start.
struct FaultPlan: Hashable, Sendable {
    struct Step: Hashable, Sendable {
        let at: Duration
        let fault: Fault
    }

    private(set) var steps: [Step] = []

    /// Whether any step clones a disk.
    var clonesDisks: Bool { steps.contains { if case .cloneDisk = $0.fault { true } else { false } } }

    /// Generates a plan from `seed`. A fault starts about once a second during `length`, so several overlap. Recoveries
    /// can come after `length`.
    static func random(seed: UInt64, hosts: Int, length: Duration, kinds: [FaultKind]) -> FaultPlan {
        var random = SeededGenerator(seed: seed ^ 0xFA17)
        var plan = FaultPlan()
        var at = Duration.zero
        let settingsKinds = kinds.filter(FaultKind.settingsKinds.contains)
        let owner = OwnerPlan(seed: seed, hosts: hosts, length: length, kinds: kinds)
        let kinds = kinds.filter { !settingsKinds.contains($0) && !OwnerPlan.kinds.contains($0) }
        while let kind = kinds.randomElement(using: &random) {
            // One in four starts together with the previous one.
            let isSimultaneous = Int.random(in: 0..<4, using: &random) == 0
            at += isSimultaneous ? .zero : .milliseconds(Int.random(in: 10...2000, using: &random))
            guard at < length else { break }
            plan.add(kind, among: kinds, hosts: hosts, at: at, &random)
        }
        plan.steps += settingsSteps(seed: seed, hosts: hosts, length: length, kinds: settingsKinds, near: plan.steps)
        plan.steps = owner.steps + plan.steps
        plan.steps = plan.steps.enumerated().sorted { ($0.element.at, $0.offset) < ($1.element.at, $1.offset) }.map(
            \.element)
        return plan
    }

    /// Appends the steps of one fault of this kind, on random hosts.
    private mutating func add(
        _ kind: FaultKind, among kinds: [FaultKind], hosts: Int, at: Duration, _ random: inout SeededGenerator
    ) {
        let shuffled = (0..<hosts).map { HostID($0) }.shuffled(using: &random)
        let (id, other) = (shuffled[0], shuffled[hosts - 1])
        /// Short faults are the most frequent.
        let duration = Duration.milliseconds(
            Int.random(in: 1...Int.random(in: 2...6000, using: &random), using: &random))
        func schedule(_ fault: Fault, until recovery: Fault? = nil) {
            steps.append(Step(at: at, fault: fault))
            if let recovery { steps.append(Step(at: at + duration, fault: recovery)) }
        }
        switch kind {
        case .loss, .delay, .duplication, .reordering, .replay, .queues:
            let conditions = LinkConditions.random(kind, among: kinds, &random)
            if Bool.random(using: &random) {
                schedule(.conditions(conditions), until: .conditions(.lan))
            } else {
                schedule(.conditionsAt(id, conditions), until: .conditionsAt(id, nil))
            }
        case .oneway:
            if hosts > 1 { schedule(.cutOneWay(from: id, to: other), until: .restoreOneWay(from: id, to: other)) }
        case .partition:
            let split = Int.random(in: 1..<max(hosts, 2), using: &random)
            let groups = [Array(shuffled[..<split]), Array(shuffled[split...])]
            schedule(.partition(groups), until: .rejoin(groups))
        case .partial: if hosts > 2 { schedule(.partition([[id], [other]]), until: .rejoin([[id], [other]])) }
        case .clog: if hosts > 1 { schedule(.clog(from: id, to: other, duration)) }
        case .slow:
            let stalls = Duration.milliseconds(Int.random(in: 30...1500, using: &random))
            schedule(.slow(id, maxStall: stalls), until: .endSlow(id))
        case .hang: schedule(.hang(id), until: .resume(id))
        case .crash: schedule(.crash(id), until: .start(id, keepingDisk: true))
        case .power:
            // Sometimes on all hosts at once, as when a fuse blows.
            for id in shuffled.prefix(Int.random(in: 0..<4, using: &random) == 0 ? hosts : 1) {
                schedule(.powerOff(id), until: .start(id, keepingDisk: true))
            }
        case .disk: schedule(.powerOff(id), until: .start(id, keepingDisk: false))
        case .card: schedule(.cloneDisk(of: id, to: other))
        case .clock: schedule(.jumpClock(id, duration * 5))
        case .address:
            // Sometimes on all hosts at once, as when the router is replaced.
            let isNotified = Bool.random(using: &random)
            for id in shuffled.prefix(Int.random(in: 0..<4, using: &random) == 0 ? hosts : 1) {
                schedule(.changeAddress(id, isNotified: isNotified))
            }
        case .lifelines: schedule(.breakLifelines(id))
        case .stop: schedule(.stop(id), until: .start(id, keepingDisk: true))
        case .drain: schedule(.intervene(.drain, id), until: .intervene(.resume, id))
        case .sickness: schedule(.intervene(.sicken, id), until: .intervene(.cure, id))
        case .keys: schedule(.intervene(.rotateKey(random.next()), id))
        case .publish:
            schedule(.intervene(.publish(random.next()), id))
            // Sometimes a concurrent publish on another host.
            if Int.random(in: 0..<4, using: &random) == 0 { schedule(.intervene(.publish(random.next()), other)) }
        case .rollback: schedule(.intervene(.rollBack, id))
        case .full: schedule(.intervene(.fillDisk, id), until: .intervene(.emptyDisk, id))
        case .damage:
            schedule(.powerOff(id), until: .start(id, keepingDisk: true))
            schedule(.corruptDisk(id))
        case .service:
            // The drain is requested while the host is off; the resume may come before or after it is back.
            schedule(.powerOff(id))
            schedule(.intervene(.drainOther(id), other), until: .intervene(.resumeOther(id), other))
            steps.append(
                Step(
                    at: at + duration * Double.random(in: 0...1.5, using: &random), fault: .start(id, keepingDisk: true)
                ))
        case .forgery: for _ in 0..<Int.random(in: 1...20, using: &random) { schedule(.forge(id)) }
        case .set, .protect, .undo, .file: break  // see `settingsSteps`
        case .sites, .tokens, .date, .outdated: break  // see `OwnerPlan`
        }
    }
}

extension LinkConditions {
    /// Returns conditions with the impairment `kind`. Each other impairment in `kinds` is added with a probability of
    /// 50 %.
    fileprivate static func random(
        _ kind: FaultKind, among kinds: [FaultKind], _ random: inout SeededGenerator
    ) -> LinkConditions {
        var conditions = LinkConditions.lan
        for effect in [FaultKind.loss, .delay, .duplication, .reordering, .replay, .queues] where kinds.contains(effect)
        {
            guard effect == kind || Bool.random(using: &random) else { continue }
            switch effect {
            case .loss: conditions.loss = Double.random(in: 0...0.6, using: &random)
            case .delay:
                conditions.delay = .microseconds(Int.random(in: 200...20_000, using: &random))
                conditions.jitter = .milliseconds(Int.random(in: 0...40, using: &random))
            case .duplication: conditions.duplication = Double.random(in: 0...0.3, using: &random)
            case .reordering:
                conditions.reordering = Double.random(in: 0...0.3, using: &random)
                conditions.reorderDelay = .milliseconds(Int.random(in: 1...50, using: &random))
            case .replay: conditions.replay = Double.random(in: 0...0.02, using: &random)
            default: conditions.capacity = Int.random(in: 1...16, using: &random)
            }
        }
        return conditions
    }
}

extension SimulatedNetwork {
    /// Injects the plan's steps at their times. Faults without a recovery step last until `endAllFaults()`.
    mutating func run(_ plan: FaultPlan) {
        let begin = now
        for step in plan.steps {
            run(until: begin.advanced(by: step.at))
            apply(step.fault)
        }
    }
}
