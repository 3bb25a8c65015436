@testable import Updates

/// The invariants of a rollout. They use the state of the machines, not what the records claim.
struct UpdateChecker {
    /// How long a node may act on what it knew before a fault.
    private static let reactionTime = UpdateWorld.detectionTime + 4

    private(set) var violations: [String] = []
    /// The homes whose owner has allowed downtime.
    var consent: Set<Int> = []
    /// How many more trials of a bad version the owner's commands allow.
    var allowedBadTrials = 1
    /// When the network last split or healed.
    var lastSplitChange = 0
    /// Whether a fault has hit a trial, which may then fail although the version is good.
    var wasTrialDisturbed = false
    private(set) var trialCount = 0

    mutating func fail(_ text: String) { if !violations.contains(text) { violations.append(text) } }

    mutating func refuse(_ task: RolloutTask, on machine: Machine) -> String {
        fail("the root helper of \(machine.name) refuses \(task)")
        return "refused"
    }

    mutating func noteTrial(on machine: Machine, in world: UpdateWorld) {
        trialCount += 1
        if world.defect(of: machine) != nil {
            allowedBadTrials -= 1
            if allowedBadTrials < 0 { fail("a bad version reaches a second node, \(machine.name)") }
        }
        checkStandIn(of: machine, in: world)
        checkExclusion(of: machine, in: world)
    }

    mutating func check(_ world: UpdateWorld) {
        for machine in world.machines {
            let isDrained = machine.daemon?.actions.isDrained == true
            if world.machines.contains(where: { world.reaches(machine, $0) && world.isInService($0) }) {
                machine.lastStandIn = world.now
            }
            if isDrained, machine.trialStart == nil {
                checkStandIn(of: machine, in: world)
                if machine.outSince == nil { checkExclusion(of: machine, in: world) }
            }
            // The start of the old system after a failed trial is part of the same absence.
            let isReturning = machine.outSince != nil && machine.daemon == nil && machine.power != .off
            let isOut = (isDrained || machine.trialStart != nil || isReturning) && machine.power != .frozen
            machine.outSince = isOut ? machine.outSince ?? world.now : nil

            if world.defect != nil, machine.confirmed == world.bundle.version {
                fail("\(machine.name) confirms a bad version")
            }
            if world.defect(of: machine) == .wrongPages, world.isInService(machine) {
                fail("\(machine.name) serves wrong pages to visitors")
            }
            if machine.trialStart != nil, machine.daemon?.actions.isUpdating == false {
                fail("the lights of \(machine.name) don't show its trial")
            }
            noteDisturbance(of: machine, in: world)
        }
    }

    private mutating func checkStandIn(of machine: Machine, in world: UpdateWorld) {
        guard world.now - machine.lastStandIn > Self.reactionTime, !consent.contains(machine.home) else { return }
        fail("\(machine.name) is the last healthy node, and leaves without consent")
    }

    /// A node that leaves can know of another one if they are connected now, or were when that one left.
    private mutating func checkExclusion(of machine: Machine, in world: UpdateWorld) {
        let connectedSince = max(lastSplitChange, machine.lastDaemonStart) + Self.reactionTime
        for other in world.machines where other !== machine && other.side == machine.side {
            guard let since = other.outSince else { continue }
            if other.home != machine.home {
                fail("two homes update at once")
            } else if since > connectedSince
                || other.daemon != nil && world.defect(of: other) == nil
                    && world.now > max(connectedSince, other.lastDaemonStart + Self.reactionTime)
            {
                fail("two nodes are out at once: \(machine.name) and \(other.name)")
            }
        }
    }

    /// A trial is disturbed while the network is split, or the node has lost its power or all its judges. A node
    /// that judges itself also can't know that an app is down everywhere.
    private mutating func noteDisturbance(of machine: Machine, in world: UpdateWorld) {
        guard !wasTrialDisturbed, machine.outSince != nil else { return }
        let others = world.machines.filter { $0 !== machine && $0.home == machine.home }
        let judges = others.filter { $0.kind != .oldProgram }
        wasTrialDisturbed =
            others.contains { $0.side != machine.side }
            || world.isAppDownEverywhere
                && judges.allSatisfy { $0.lastDaemonStart == 0 || $0.lastDaemonStart > machine.outSince ?? 0 }
            || !others.isEmpty && (judges.isEmpty ? others : judges).allSatisfy { $0.daemon == nil }
    }
}
