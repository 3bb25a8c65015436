import ClusterState
import Wire

@testable import Updates

/// What is wrong with the new version.
enum Defect: CaseIterable {
    /// The daemon never runs, so the root helper's deadline ends the trial.
    case crash
    /// The daemon crashes every few seconds.
    case crashLoop
    /// The root doesn't mount, and the board restarts.
    case noRoot
    /// The kernel hangs until the plug is pulled.
    case freeze
    /// The node has no network, and knows that.
    case deadNetwork
    /// The node believes that it is healthy, but no datagram gets through.
    case deaf
    case wrongPages
    /// Every other page is wrong, but only once the node has visitors.
    case wrongUnderLoad
    case brokenApp
}

/// A Pi: its card as the root helper manages it, and the daemon that is running on it.
final class Machine {
    enum Kind {
        case card
        /// It has the package: it judges and coordinates, but has no slots.
        case package
        /// Its program knows nothing about updates. It stores and forwards the records.
        case oldProgram
    }

    enum Power: Equatable {
        case off
        case booting(until: Int)
        case frozen
        case on(since: Int)
    }

    let id: NodeID
    let name: String
    let kind: Kind
    let home: Int
    var power = Power.off
    /// The side of a split that the machine is on.
    var side = 0
    var daemon: Daemon?

    // What survives a power cut.
    var confirmed: SystemVersion
    var other: SystemVersion?
    var failed: SystemVersion?
    var hasBundle = false
    var saved = SharedRecords()
    var lineage = Lineage.none
    var bootCounter: UInt64 = 0
    var lastDaemonStart = 0

    /// When the machine restarted into the other slot; nil outside a trial.
    var trialStart: Int?
    /// Since when an update has kept the machine out of service or on trial.
    var outSince: Int?
    /// When another machine that this one reaches was last in service.
    var lastStandIn = -100
    /// The release that the machine serves.
    var release = 0

    init(id: NodeID, name: String, kind: Kind, home: Int, version: SystemVersion) {
        (self.id, self.name, self.kind, self.home, confirmed) = (id, name, kind, home, version)
    }

    var running: SystemVersion { trialStart == nil ? confirmed : other ?? confirmed }

    var status: SlotStatus? {
        guard kind == .card else { return nil }
        let isTrial = trialStart != nil
        return SlotStatus(
            version: running, compatible: "pi", isTrial: isTrial, other: isTrial ? confirmed : other, failed: failed)
    }

    func save() {
        if let daemon { (saved, lineage) = (daemon.replica.records, daemon.replica.lineage) }
    }

    /// Ends the running system. An unconfirmed trial has then failed.
    func stop(_ power: Power) {
        if trialStart != nil { failed = other }
        (trialStart, daemon, self.power) = (nil, nil, power)
    }
}

/// One run of the daemon, with the real record replica and rollout, and a model of membership.
final class Daemon {
    struct Peer {
        var member: RolloutMember
        var session: Session
        var heardAt: Int
    }

    let session: Session
    let startedAt: Int
    var replica: RecordReplica
    var rollout = Rollout(timing: UpdateWorld.timing)
    /// In the order in which they were first heard.
    var peers: [Peer] = []
    var actions = RolloutActions()
    var drainEnd: Int?
    /// When the running task ends; nil if there is none, or it has ended.
    var taskEnd: Int?
    /// A hash of the last view. The rollout is stepped only when it changes, or when the rollout asks for ticks.
    var lastView: Int?

    init(_ machine: Machine, at now: Int) {
        machine.bootCounter += 1
        machine.lastDaemonStart = now
        session = Session(node: machine.id, bootCounter: machine.bootCounter, salt: 0)
        startedAt = now
        replica = RecordReplica(node: machine.id, keyFingerprint: 1, records: machine.saved, lineage: machine.lineage)
    }
}
