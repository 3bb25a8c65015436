import ClusterState
import Testing
import Wire

@testable import Updates

/// One seeded run: the owner starts an update, random faults occur, and then the cluster must come to rest.
final class UpdateScenario {
    /// What the owner does at a random moment.
    enum Interruption: CaseIterable {
        case cancel, rollback
    }

    private static let faultsEnd = 400

    let world: UpdateWorld
    /// What has occurred in the run, which shows that the seeds cover it.
    private(set) var occurred: Set<String> = []
    private var events: [(time: Int, run: (UpdateScenario) -> Void)] = []
    private let consentsUpFront: Bool
    private var isCancelled = false
    private var isRolledBack = false

    init(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        func pick(_ range: ClosedRange<Int>) -> Int { Int.random(in: range, using: &random) }
        let versions = try ["0.9", "1.0~git1", "1.0"].map { try #require(SystemVersion($0)) }
        let digest = String(repeating: "a", count: 64)
        let bundle = try #require(UpdateBundle(version: versions[2], compatible: "pi", digest: digest, size: 1))
        var machines: [Machine] = []
        let homeCount = pick(1...5) == 1 ? 2 : 1
        for home in 0..<homeCount {
            for index in 0..<pick(1...(homeCount == 1 ? 6 : 3)) {
                let kind: Machine.Kind =
                    index == 0 || pick(1...5) > 1 ? .card : pick(0...1) == 0 ? .package : .oldProgram
                let id = NodeID(high: UInt64(pick(0...1000)), low: UInt64(machines.count))
                machines.append(
                    Machine(id: id, name: "pi\(machines.count)", kind: kind, home: home, version: versions[pick(0...1)])
                )
            }
        }
        let defect = pick(0...1) == 0 ? Defect.allCases.randomElement(using: &random) : nil
        // A node that is alone can't notice that it is deaf.
        consentsUpFront = pick(1...4) == 1 && defect != .deaf
        world = UpdateWorld(machines: machines, bundle: bundle, defect: defect, random: random)
        plan()
    }

    private func at(_ time: Int, _ run: @escaping (UpdateScenario) -> Void) { events.append((time, run)) }

    private func plan() {
        for machine in world.machines {
            let isLate = world.machines.first { $0.home == machine.home } !== machine && world.chance(15)
            at(isLate ? world.pick(60...Self.faultsEnd) : 1) {
                if isLate { $0.occurred.insert("late node") }
                $0.world.plugIn(machine)
            }
        }
        at(40) { $0.start(in: 0) }
        if world.homeCount == 2, world.chance(70) { at(world.pick(40...100)) { $0.start(in: 1) } }
        for _ in 0..<(world.chance(20) ? 0 : world.pick(1...6)) {
            let time = world.pick(41...(world.chance(50) ? 120 : Self.faultsEnd))
            let length = world.pick(1...(world.chance(20) ? 350 : 60))
            at(time) { $0.injectFault(lasting: length) }
        }
        for _ in 0..<world.pick(0...20) { at(world.pick(41...Self.faultsEnd)) { $0.world.release += 1 } }
        if world.defect == nil, world.homeCount == 1, world.chance(40),
            let interruption = Interruption.allCases.randomElement(using: &world.random)
        {
            at(world.pick(45...Self.faultsEnd)) { $0.interrupt(interruption) }
        }
    }

    private func injectFault(lasting length: Int) {
        let end = world.now + length
        switch world.pick(1...10) {
        case 1...5:
            // A random node, the worker, or the node whose turn it is.
            let running = world.machines.filter { $0.power != .off }
            let victims = [
                running.randomElement(using: &world.random), running.min { $0.id < $1.id },
                running.first { $0.outSince != nil },
            ]
            guard let victim = victims[world.pick(0...2)] else { return }
            if victim.outSince != nil || victim.daemon?.actions.isUpdating == true {
                world.checker.wasTrialDisturbed = true
                occurred.insert(victim.trialStart == nil ? "power cut before a trial" : "power cut in a trial")
            }
            world.unplug(victim)
            at(end) { $0.world.plugIn(victim) }
        case 6...8 where world.homeCount == 1:
            occurred.insert("split")
            setSides(world.machines.map { _ in world.pick(0...1) })
            at(end) { $0.setSides($0.world.machines.map { _ in 0 }) }
        case 9:
            world.failingInstalls = world.pick(1...3)
        case 10 where world.defect == nil:
            world.note("the app goes down everywhere")
            world.isAppDownEverywhere = true

            at(end) { $0.world.isAppDownEverywhere = false }
        default:
            return
        }
    }

    private func setSides(_ sides: [Int]) {
        world.note("the sides are \(sides)")
        for (machine, side) in zip(world.machines, sides) { machine.side = side }
        world.checker.lastSplitChange = world.now
    }

    // MARK: - The owner

    private func console(in home: Int) -> Machine? {
        world.machines.filter { $0.home == home && $0.kind != .oldProgram && $0.daemon != nil }
            .randomElement(using: &world.random)
    }

    /// Runs a command on a random node, which stores the result. Returns that node; nil if the command was refused.
    @discardableResult
    private func command(_ name: String, in home: Int, _ make: (UpdateCommands) throws -> RecordChanges) -> Machine? {
        guard let machine = console(in: home), let daemon = machine.daemon,
            let changes = try? make(UpdateCommands(world.view(of: machine, daemon)))
        else { return nil }
        world.note("\(name) on \(machine.name)")
        occurred.insert(name)
        changes.apply(to: &daemon.replica)
        machine.save()
        return machine
    }

    private func start(in home: Int, retries: Bool = false) {
        if consentsUpFront { world.checker.consent.insert(home) }
        let (bundle, id) = (world.bundle, world.random.next())
        command(retries ? "retry" : "update", in: home) {
            try $0.update(to: bundle, id: id, allowsDowntime: consentsUpFront, retries: retries)
        }?.hasBundle = true
    }

    private func interrupt(_ interruption: Interruption) {
        let id = world.random.next()
        switch interruption {
        case .cancel:
            isCancelled = command("cancel", in: 0) { try $0.cancel() } != nil
        case .rollback:
            let machine = command("rollback", in: 0) { try $0.rollback(id: id, allowsDowntime: consentsUpFront) }
            isRolledBack = isRolledBack || machine != nil
        }
    }

    // MARK: - Running

    /// Runs the scenario, and returns the invariants that it has violated.
    /// - Parameter limit: The seconds that it may take. The default allows for a lost node and a retry on every node.
    func run(limit: Int = 4000) -> [String] {
        var quietSince = 0
        while world.now < limit, world.checker.violations.isEmpty {
            world.tick()
            for event in events where event.time == world.now { event.run(self) }
            events.removeAll { $0.time <= world.now }
            if !events.isEmpty || !isQuiet { quietSince = world.now }
            if world.now >= quietSince + 30 {
                if (0..<world.homeCount).map(review).allSatisfy(\.self) { return world.checker.violations }
                quietSince = world.now
            }
        }
        return world.checker.violations.isEmpty ? ["the rollout never ends"] : world.checker.violations
    }

    private var isQuiet: Bool {
        world.machines.allSatisfy { $0.power == .frozen || $0.daemon?.actions.isUpdating == false }
    }

    /// Reads the status as the owner would, and answers it. Returns whether the home has reached its proper end.
    private func review(_ home: Int) -> Bool {
        let machines = world.machines.filter { $0.home == home }
        let summaries = machines.compactMap { machine in
            machine.kind == .oldProgram ? nil : machine.daemon.map { RolloutSummary(world.view(of: machine, $0)) }
        }
        let state = summaries.first?.state
        if let frozen = machines.first(where: { $0.power == .frozen }) {
            // The owner pulls the plug when the status says so, or when no node is left to show one.
            guard state == nil || state == .failed || state == .waiting else { return false }
            if state == .failed { occurred.insert("lost node") }
            world.unplug(frozen)
            world.plugIn(frozen)
            return false
        }
        guard let summary = summaries.first, summaries.allSatisfy({ $0.state == state }) else { return false }
        world.note("home \(home) is \(summary.state): \(summary.reason ?? "")")
        let cards = machines.filter { $0.kind == .card }
        let isBlocked = summaries.allSatisfy { $0.blocked.contains { $0.version == world.bundle.version } }
        switch summary.state {
        case .running, .waiting:
            return false
        case .idle where home == 1:
            // It follows the first home, unless the version has failed there.
            if world.defect == nil { occurred.insert("home that follows") }
            return world.defect != nil
        case .idle:
            start(in: home)
        case .needsConsent:
            if world.defect == .deaf { return true }
            world.checker.consent.insert(home)
            command("consent", in: home) { try $0.allowDowntime() }
        case .cancelled:
            if !isCancelled || isBlocked && !world.checker.wasTrialDisturbed {
                world.checker.fail("a wrong cancellation")
            }
            isCancelled = false
            start(in: home)
        case .failed where world.defect != nil:
            if !isBlocked || summary.reason?.isEmpty != false {
                world.checker.fail("a failure has no block or no reason")
            }
            if summary.blocked.first?.cause == .otherHome { occurred.insert("block from another home") }
            return true
        case .failed:
            if !world.checker.wasTrialDisturbed { world.checker.fail("a good version fails: \(summary.reason ?? "")") }
            if isRolledBack { interrupt(.rollback) } else { start(in: home, retries: true) }
            // A node can fail a rollback that it has finished, if the others gave up on it during a split.
            return cards.allSatisfy { ($0.confirmed == world.bundle.version) != isRolledBack }
        case .finished:
            if !cards.allSatisfy({ ($0.confirmed == world.bundle.version) != isRolledBack })
                || isBlocked != isRolledBack
            {
                world.checker.fail("it has finished, but the versions are \(cards.map(\.confirmed))")
            }
            if !machines.allSatisfy(world.isInService) { world.checker.fail("a node stays drained") }
            return true
        }
        return false
    }
}
