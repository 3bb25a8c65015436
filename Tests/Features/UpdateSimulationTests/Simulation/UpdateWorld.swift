import ClusterState
import Wire

@testable import Updates

/// Homes of machines in virtual time, in steps of one second. Datagrams are delayed, reordered and lost.
final class UpdateWorld {
    /// The default timeouts in the same order, but shorter, which saves most of the steps.
    static let timing = {
        var timing = RolloutTiming()
        (timing.soak, timing.drainTimeout, timing.checkTimeout) = (.seconds(20), .seconds(15), .seconds(60))
        (timing.startupGrace, timing.outageLimit, timing.absenceTimeout) = (.seconds(40), .seconds(12), .seconds(300))
        (timing.homeDelay, timing.retryDelay) = (.seconds(15), .seconds(3))
        return timing
    }()
    static let trialLength = 220
    /// After this many silent seconds, a member is gone.
    static let detectionTime = 6

    /// Breaks an input of the rollout, to show that the checkers can fail.
    struct Sabotage {
        var view: (inout RolloutView, UpdateWorld) -> Void = { _, _ in }
        var finding: (Finding) -> Finding = { $0 }
    }

    let machines: [Machine]
    let bundle: UpdateBundle
    let defect: Defect?
    var random: SeededGenerator
    var sabotage = Sabotage()
    var keepsLog = false
    private(set) var log: [String] = []
    private(set) var now = 0
    var checker = UpdateChecker()

    /// The newest release. Each machine activates it a little later.
    var release = 0
    var isAppDownEverywhere = false
    /// How many of the next installations fail.
    var failingInstalls = 0
    private var datagrams: [(due: Int, batch: RecordBatch, from: Machine, to: Machine)] = []
    /// Each home's report, and the copy that the other home has.
    private var reports: [HomeReport?] = [nil, nil]
    private var deliveredReports: [HomeReport?] = [nil, nil]

    init(machines: [Machine], bundle: UpdateBundle, defect: Defect?, random: SeededGenerator) {
        (self.machines, self.bundle, self.defect, self.random) = (machines, bundle, defect, random)
    }

    var instant: Instant { Instant.zero.advanced(by: .seconds(now)) }
    var homeCount: Int { machines.contains { $0.home == 1 } ? 2 : 1 }

    func note(_ text: @autoclosure () -> String) { if keepsLog { log.append("\(now) \(text())") } }
    func pick(_ range: ClosedRange<Int>) -> Int { Int.random(in: range, using: &random) }
    func chance(_ percent: Int) -> Bool { pick(1...100) <= percent }

    // MARK: - The truth

    func defect(of machine: Machine) -> Defect? { machine.running == bundle.version ? defect : nil }
    func isHealthy(_ machine: Machine) -> Bool { machine.daemon != nil && defect(of: machine) != .deadNetwork }
    func isInService(_ machine: Machine) -> Bool { isHealthy(machine) && machine.daemon?.actions.isDrained == false }

    func reaches(_ one: Machine, _ other: Machine) -> Bool {
        let isOnline = { (machine: Machine) in self.isHealthy(machine) && self.defect(of: machine) != .deaf }
        return one !== other && one.home == other.home && one.side == other.side && isOnline(one) && isOnline(other)
    }

    private func isAppUp(on machine: Machine) -> Bool {
        guard case .on(let since) = machine.power else { return false }
        return !isAppDownEverywhere && now >= since + 15 && defect(of: machine) != .brokenApp
    }

    // MARK: - Power

    func plugIn(_ machine: Machine) {
        guard machine.power == .off else { return }
        note("\(machine.name) is plugged in")
        machine.power = .booting(until: now + pick(3...15))
    }

    func unplug(_ machine: Machine) {
        note("\(machine.name) is unplugged")
        machine.stop(.off)
    }

    private func reboot(_ machine: Machine) {
        machine.save()
        machine.stop(.booting(until: now + pick(3...25)))
    }

    private func runSystem(of machine: Machine) {
        let defect = defect(of: machine)
        if case .booting(let end) = machine.power, now >= end {
            guard defect != .noRoot else { return reboot(machine) }
            machine.power = defect == .freeze ? .frozen : .on(since: now)
            machine.release = release
        }
        guard case .on = machine.power else { return }
        if let start = machine.trialStart, now >= start + Self.trialLength {
            note("\(machine.name) reaches the deadline")
            return reboot(machine)
        }
        if let daemon = machine.daemon, defect == .crashLoop, now >= daemon.startedAt + 18 {
            machine.daemon = nil
        } else if machine.daemon == nil, defect != .crash {
            machine.daemon = Daemon(machine, at: now)
        }
    }

    // MARK: - One second

    func tick() {
        now += 1
        for machine in machines { runSystem(of: machine) }
        let due = datagrams.filter { $0.due <= now }
        datagrams.removeAll { $0.due <= now }
        for (_, batch, from, to) in due where reaches(from, to) { _ = to.daemon?.replica.receive(batch) }
        for home in 0..<2 where isLinkUp && (now + home) % 4 == 0 { deliveredReports[home] = reports[home] }
        for machine in machines.shuffled(using: &random) {
            guard let daemon = machine.daemon else { continue }
            if machine.release != release, chance(50) { machine.release = release }
            gossip(machine, daemon)
            if machine.kind != .oldProgram { drive(machine, daemon) }
            for (batch, peer) in daemon.replica.takeOutgoing() where chance(90) {
                if let to = machines.first(where: { $0.id == peer }) {
                    datagrams.append((now + pick(1...2), batch, machine, to))
                }
            }
            if chance(70) { machine.save() }
        }
        checker.check(self)
    }

    private var isLinkUp: Bool { (0..<2).allSatisfy { home in machines.contains { $0.home == home && isHealthy($0) } } }

    private func member(_ machine: Machine) -> RolloutMember {
        RolloutMember(
            id: machine.id, name: machine.name, presence: .alive, isHealthy: isHealthy(machine),
            isDraining: machine.daemon?.actions.isDrained == true)
    }

    private func gossip(_ machine: Machine, _ daemon: Daemon) {
        var summaries: [(RecordSummary, NodeID)] = []
        for other in machines where reaches(machine, other) {
            let index = daemon.peers.firstIndex { $0.member.id == other.id }
            let heardAt = index.map { daemon.peers[$0].heardAt } ?? daemon.startedAt
            // SWIM repeats its probes, so a peer that can be reached is never silent for long.
            guard let remote = other.daemon, chance(70) || now - heardAt >= 2
            else { continue }
            let peer = Daemon.Peer(member: member(other), session: remote.session, heardAt: now)
            if let index { daemon.peers[index] = peer } else { daemon.peers.append(peer) }
            summaries.append((remote.replica.summary, other.id))
        }
        for index in daemon.peers.indices {
            let silence = now - daemon.peers[index].heardAt
            daemon.peers[index].member.presence = silence < 3 ? .alive : silence < Self.detectionTime ? .suspect : .gone
        }
        let present = daemon.peers.filter { $0.member.presence != .gone }
        daemon.replica.setPeers(present.map { ($0.session, $0.member.presence == .alive) })
        for (summary, id) in summaries { daemon.replica.receive(summary, from: id) }
        for peer in present { _ = daemon.replica.synchronize(with: peer.member.id, at: instant) }
    }

    func view(of machine: Machine, _ daemon: Daemon) -> RolloutView {
        let members = daemon.peers.map(\.member) + [member(machine)]
        var view = RolloutView(
            node: machine.id, members: members, records: daemon.replica.records,
            isSynced: now >= daemon.startedAt + 3 && !daemon.replica.hasUnsyncedPeers,
            worker: members.filter { $0.presence == .alive }.map(\.id).min(), system: machine.status)
        view.trialEndsAt = machine.trialStart.map { Instant.zero.advanced(by: .seconds($0 + Self.trialLength)) }
        view.isDrainFinished = daemon.drainEnd.map { now >= $0 } ?? false
        view.healthyApps = isAppUp(on: machine) ? ["shop"] : []
        view.percent = daemon.taskEnd.map { 100 - 5 * ($0 - now) } ?? 0
        if homeCount == 2 {
            let other = deliveredReports[1 - machine.home].map {
                HomeReports.Other(id: UInt64(1 - machine.home), name: "other", report: $0, isReachable: isLinkUp)
            }
            view.homes = HomeReports(
                id: UInt64(machine.home), own: reports[machine.home], others: other.map { [$0] } ?? [])
        }
        return view
    }

    // MARK: - The daemon's driver

    private func drive(_ machine: Machine, _ daemon: Daemon) {
        if let task = daemon.actions.task, let end = daemon.taskEnd, now >= end {
            (daemon.taskEnd, daemon.lastView) = (nil, nil)
            let error = finish(task, on: machine)
            guard machine.daemon != nil else { return }
            daemon.rollout.taskEnded(task, error: error, at: instant)
        }
        for probe in daemon.actions.probes where now % 2 == 0 {
            daemon.rollout.report(sabotage.finding(finding(for: probe, by: machine)), for: probe, at: instant)
            daemon.lastView = nil
        }
        var view = view(of: machine, daemon)
        sabotage.view(&view, self)
        var hasher = Hasher()
        hasher.combine(view.members)
        hasher.combine([view.records.digest, view.isSynced ? 1 : 0, isLinkUp ? 1 : 0])
        hasher.combine(reports + deliveredReports)
        let hash = hasher.finalize()
        guard daemon.rollout.needsTicks || hash != daemon.lastView else { return }
        daemon.lastView = hash

        let (previous, actions) = (daemon.actions, daemon.rollout.step(view, at: instant))
        daemon.actions = actions
        let before = keepsLog ? daemon.replica.records[NodeUpdate.key(machine.id)] : nil
        actions.changes.apply(to: &daemon.replica)
        if keepsLog, let own = daemon.replica.records[NodeUpdate.key(machine.id)], own.phase != before?.phase {
            note("\(machine.name) with \(machine.running): \(own.phase) \(own.problem)")
        }
        if let report = actions.homeReport {
            note("home \(machine.home) is \(report.activity)")
            reports[machine.home] = try? HomeReport(decoding: report.encoded)
        }
        daemon.drainEnd = actions.isDrained ? daemon.drainEnd ?? now + pick(1...5) : nil
        guard actions.task != previous.task else { return }
        daemon.taskEnd = actions.task.map { now + ($0 == .install(bundle) ? pick(5...20) : pick(1...3)) }
        if actions.task == .install(bundle), machine.trialStart == nil { (machine.other, machine.failed) = (nil, nil) }
    }

    /// Completes a task as the root helper does, and returns its error.
    private func finish(_ task: RolloutTask, on machine: Machine) -> String? {
        let isTrial = machine.trialStart != nil
        switch task {
        case .fetch:
            machine.hasBundle =
                machine.hasBundle
                || machines.contains {
                    $0.hasBundle && (reaches(machine, $0) || $0.home != machine.home && isHealthy($0))
                }
            return machine.hasBundle ? nil : "No node has the bundle."
        case .install:
            guard !isTrial, machine.hasBundle else { return checker.refuse(task, on: machine) }
            failingInstalls -= 1
            if failingInstalls >= 0 { return "The card can't be written." }
            machine.other = bundle.version
        case .restart:
            guard !isTrial, machine.other != nil else { return checker.refuse(task, on: machine) }
            reboot(machine)
            (machine.trialStart, machine.failed) = (now, nil)
            checker.noteTrial(on: machine, in: self)
        case .confirm:
            guard isTrial else { return nil }
            (machine.confirmed, machine.other, machine.trialStart) = (machine.running, machine.confirmed, nil)
        case .revert:
            guard isTrial else { return checker.refuse(task, on: machine) }
            reboot(machine)
        }
        return nil
    }

    private func finding(for probe: Probe, by judge: Machine) -> Finding {
        guard let subject = machines.first(where: { $0.id == probe.node }) else { return .inconclusive }
        func sample(of machine: Machine, isRight: Bool = true) -> Sample {
            let page = Sample.Page(
                status: 200, contentType: "text/html", digest: [UInt8(machine.release), isRight ? 1 : 0])
            return Sample(revision: "\(machine.release)", pages: ["/": page], apps: ["shop": isAppUp(on: machine)])
        }
        let defect = defect(of: subject)
        let isWrong = defect == .wrongPages || defect == .wrongUnderLoad && isInService(subject) && now % 4 == 0
        var (own, answer) = (sample(of: judge), sample(of: subject, isRight: !isWrong))
        if subject === judge {
            own.apps = [:]
        } else if !reaches(judge, subject) {
            answer = Sample(revision: own.revision, pages: [:])
        }
        return probe.compare(answer, before: own, after: own)
    }
}
