import Testing
import Wire

@testable import AppData

/// Three nodes that run `FolderMachine` as `FolderController` does, with a model of etcd, the fence and the volumes.
///
/// A tick is a second. A node reads etcd, asks its peers and executes its step in separate ticks at random, so it acts on
/// stale views, and can fail in between.
struct FolderSimulation {
    enum Fault: CaseIterable { case drain, daemonRestart, powerCut, split, hang, hungDaemon, fullVolume, revocation }

    private struct Node {
        var machine = FolderMachine(interval: .seconds(FolderSimulation.interval))
        var copy = FolderCopy(freeBytes: 100)
        /// The last write in the live folder; each write knows the one before it.
        var head = 0
        var answer: FolderCopy?
        var view: FolderView?
        var hasAsked = false
        var lease: FolderKeys.Lease?
        var fenced: Epoch?
        var deadline = 0
        var fault: (kind: Fault, until: Int)?

        func has(_ kinds: Fault...) -> Bool { fault.map { kinds.contains($0.kind) } ?? false }
        var isReachable: Bool { !has(.powerCut, .split, .hang) }
    }

    static let interval = 10
    private static let ids = (1...3).map { NodeID(high: 0, low: $0) }

    private var random: SeededGenerator
    private var nodes = Array(repeating: Node(), count: 3)
    private var keys = FolderKeys(revision: 1)
    private var leaseEnd = 0
    private var exists = false
    private var now = 0
    private var writes = [(previous: 0, time: 0)]
    private var contents: [SnapshotID: Int] = [:]
    private var lineages: [Epoch: [SnapshotID]] = [:]
    /// The last write of the last copy that ran.
    private var lastWrite = 0
    private var hasReportedLoss = false
    /// For each takeover that has lost writes, the seconds between the first and the last of them.
    private(set) var losses: [Int] = []
    private(set) var violations: [String] = []

    init(seed: UInt64) { random = SeededGenerator(seed: seed) }

    private var hasMajority: Bool { nodes.count(where: \.isReachable) >= 2 }

    /// Whether one node runs the app, and the others have its last snapshot and nothing else to do.
    private var isSettled: Bool {
        guard let owner = nodes.first(where: \.copy.isRunning)?.copy else { return false }
        return nodes.allSatisfy {
            $0.fault == nil && $0.copy.newest == owner.newest && $0.copy.snapshots.allSatisfy(owner.continues)
                && ($0.copy.live == nil || $0.copy.isRunning && $0.copy.live == keys.lease?.epoch)
        }
    }

    /// Injects faults, lets the cluster recover, and checks that each write is in the folder or kept.
    /// - Parameter overlaps: Whether a fault may begin before the cluster has recovered from the last.
    mutating func run(faults: [Fault], count: Int, overlaps: Bool) {
        for _ in 0..<count {
            if !overlaps { settle() }
            for _ in 0..<Int.random(in: 0...12, using: &random) { tick() }
            let owner = nodes.firstIndex(where: \.copy.isRunning)
            let index = (Bool.random(using: &random) ? owner : nil) ?? .random(in: 0..<3, using: &random)
            guard let kind = faults.randomElement(using: &random) else { continue }
            if kind == .revocation, hasMajority { leaseEnd = now }
            guard kind != .revocation, nodes[index].fault == nil else { continue }
            nodes[index].fault = (kind, now + (kind == .daemonRestart ? 2 : .random(in: 1...30, using: &random)))
            guard kind == .powerCut || kind == .daemonRestart else { continue }
            let old = nodes[index]
            nodes[index] = Node(
                copy: old.copy, head: old.head, deadline: kind == .powerCut ? 0 : old.deadline, fault: old.fault)
        }
        settle()
        let heads = nodes.flatMap(\.copy.kept).compactMap { contents[$0] } + [lastWrite]
        if Set(heads.flatMap(history)).count != writes.count - 1 { violations.append("a write is nowhere") }
    }

    private mutating func settle() {
        let deadline = now + 120
        repeat { tick() } while !isSettled && now < deadline
        if !isSettled { violations.append("no recovery at \(now): \(keys), \(nodes.map(\.copy))") }
    }

    private func history(_ head: Int) -> [Int] {
        Array(sequence(first: head) { writes[$0].previous }.prefix { $0 != 0 })
    }

    private mutating func tick() {
        now += 1
        // A new leader of etcd gives each lease its full time.
        if !hasMajority { leaseEnd = now + FolderLeases.timeout.lease }
        if now >= leaseEnd, keys.lease != nil { (keys.lease, keys.revision) = (nil, keys.revision + 1) }
        for index in nodes.indices {
            if nodes[index].fault?.until == now { nodes[index].fault = nil }
            guard !nodes[index].has(.hang) else { continue }
            if now >= nodes[index].deadline { nodes[index].copy.isRunning = false }
            if nodes[index].copy.isRunning, !nodes[index].has(.fullVolume) {
                writes.append((nodes[index].head, now))
                (nodes[index].head, lastWrite) = (writes.count - 1, writes.count - 1)
            }
        }
        for index in nodes.indices.shuffled(using: &random)
        where !nodes[index].has(.powerCut, .hang, .hungDaemon, .daemonRestart) {
            if !renew(index), reachesEtcd(index), let lease = keys.lease {
                let age = Duration.seconds(FolderLeases.timeout.lease - (leaseEnd - now))
                nodes[index].fenced = age >= FolderMachine.fenceTimeout ? lease.epoch : nil
            }
            for _ in 0..<Int.random(in: 1...4, using: &random) { advance(index) }
        }
        if nodes.count(where: { $0.copy.isRunning && !$0.has(.hang) }) > 1 {
            violations.append("two writers at \(now)")
        }
    }

    private func reachesEtcd(_ index: Int) -> Bool { hasMajority && nodes[index].isReachable }

    private mutating func renew(_ index: Int) -> Bool {
        guard reachesEtcd(index), let lease = nodes[index].lease, lease == keys.lease else { return false }
        (leaseEnd, nodes[index].deadline) = (now + FolderLeases.timeout.lease, now + Int(FolderLeases.timeout.fence))
        return true
    }

    private mutating func advance(_ index: Int) {
        guard var view = nodes[index].view else {
            var own = nodes[index].copy
            own.isLeaving = nodes[index].has(.drain)
            if !nodes[index].has(.fullVolume) { nodes[index].copy.problem = nil }
            let (id, read) = (Self.ids[index], reachesEtcd(index) ? keys : nil)
            (nodes[index].answer, nodes[index].hasAsked) = (own, false)
            nodes[index].view = FolderView(node: id, keys: read, copies: [id: own], placed: Self.ids)
            if let read { nodes[index].lease = read.lease?.node == id ? read.lease : nil }
            return
        }
        guard nodes[index].hasAsked else {
            for other in nodes.indices where other != index {
                let isPresent = nodes[index].isReachable && nodes[other].isReachable
                let answer = isPresent && !nodes[other].has(.hungDaemon) ? nodes[other].answer : nil
                view.copies[Self.ids[other]] = answer
                if answer == nil { isPresent ? (view.hasSilentNode = true) : (view.hasAbsentNode = true) }
            }
            (view.exists, view.fenced) = (exists, nodes[index].fenced)
            (nodes[index].view, nodes[index].hasAsked) = (view, true)
            return
        }
        nodes[index].view = nil
        let instant = Instant.zero.advanced(by: .seconds(now))
        if let step = nodes[index].machine.nextStep(in: view, at: instant, time: UInt64(now)), let read = view.keys {
            execute(step, on: index, after: read)
        }
    }

    private mutating func execute(_ step: FolderMachine.Step, on index: Int, after read: FolderKeys) {
        let mayWrite = reachesEtcd(index) && read.lease == keys.lease && read.recordRevision == keys.recordRevision
        let isFull = nodes[index].has(.fullVolume)
        switch step {
        case .acquire(let record) where mayWrite:
            hasReportedLoss = hasReportedLoss || record.loss != keys.record.loss
            write(record)
            keys.lease = .init(
                node: Self.ids[index], epoch: Epoch(generation: 1, revision: keys.revision, tag: 0), id: "")
            leaseEnd = now + FolderLeases.timeout.lease
        case .record(let record) where mayWrite: write(record)
        case .acquire, .record: break
        case .release: release(index)
        case .start: if renew(index) { start(index) }
        case .seal where isFull, .open where isFull:
            (nodes[index].copy.isRunning, nodes[index].copy.problem) = (false, "full")
            release(index)
        case .snapshot where isFull, .fetch where isFull: nodes[index].copy.problem = "full"
        case .open(let epoch, let source):
            (nodes[index].copy.live, nodes[index].head) = (epoch, 0)
            guard case .snapshot(let base) = source else { return }
            (nodes[index].head, nodes[index].copy.lineage) = (
                contents[base] ?? 0, (lineages[base.epoch] ?? []) + [base]
            )
            lineages[epoch] = nodes[index].copy.lineage
        case .snapshot(let previous):
            exists = true
            if previous.flatMap({ contents[$0] }) != nodes[index].head { snapshot(index, isFinal: false) }
        case .seal:
            snapshot(index, isFinal: true)
            (nodes[index].copy.isRunning, nodes[index].copy.live, nodes[index].copy.lineage) = (false, nil, [])
        case .fetch(let snapshot, _, let source):
            let other = nodes[Int(source.low) - 1]
            guard other.isReachable, nodes[index].isReachable, other.copy.snapshots.contains(snapshot) else { return }
            nodes[index].copy.snapshots.append(snapshot)
        case .keep(let snapshot, let base):
            nodes[index].copy.snapshots.removeAll { $0 == snapshot }
            if base.flatMap({ contents[$0] }) != contents[snapshot] { nodes[index].copy.kept.append(snapshot) }
        case .drop(let snapshot, _): nodes[index].copy.snapshots.removeAll { $0 == snapshot }
        }
    }

    private mutating func start(_ index: Int) {
        nodes[index].copy.isRunning = true
        let own = Set(history(nodes[index].head))
        let lost = history(lastWrite).filter { !own.contains($0) }.map { writes[$0].time }
        if let last = lost.first, let first = lost.last {
            losses.append(last - first)
            if !hasReportedLoss { violations.append("a loss at \(now) isn't reported") }
        }
        (lastWrite, hasReportedLoss) = (nodes[index].head, false)
    }

    private mutating func write(_ record: FolderRecord) {
        keys.revision += 1
        (keys.record, keys.recordRevision) = (record, keys.revision)
    }

    private mutating func release(_ index: Int) {
        if reachesEtcd(index), nodes[index].lease == keys.lease {
            (keys.lease, keys.revision) = (nil, keys.revision + 1)
        }
        nodes[index].lease = nil
    }

    private mutating func snapshot(_ index: Int, isFinal: Bool) {
        guard let id = nodes[index].copy.nextSnapshot(at: UInt64(now), isFinal: isFinal) else {
            return violations.append("no live folder")
        }
        contents[id] = nodes[index].head
        nodes[index].copy.snapshots.append(id)
    }
}

@Suite struct FolderSimulationTests {
    /// Returns the seconds that each takeover has lost.
    private func run(_ seeds: Range<UInt64>, _ faults: [FolderSimulation.Fault], count: Int, overlaps: Bool) throws
        -> [Int]
    {
        try seeds.flatMap { seed in
            var simulation = FolderSimulation(seed: seed)
            simulation.run(faults: faults, count: count, overlaps: overlaps)
            try #require(simulation.violations == [], "seed \(seed)")
            return simulation.losses
        }
    }

    @Test func plannedMovesLoseNothing() throws {
        #expect(try run(0..<1000, [.drain, .daemonRestart], count: 3, overlaps: true) == [])
    }

    @Test func oneFaultLosesAtMostAnIntervalAndItsTransfer() throws {
        let losses = try run(1000..<3000, [.powerCut, .split, .hang, .hungDaemon], count: 1, overlaps: false)
        #expect(losses.count > 200)
        // A node that is cut off goes on until the fence stops it.
        #expect(losses.max()! <= FolderSimulation.interval + Int(FolderLeases.timeout.fence) + 10)
    }

    @Test(arguments: [UInt64(3000), 6500])
    func overlappingFaultsNeverMakeTwoWritersOrDropAWrite(firstSeed: UInt64) throws {
        let losses = try run(firstSeed..<firstSeed + 3500, FolderSimulation.Fault.allCases, count: 5, overlaps: true)
        #expect(losses.count > 500)
    }
}
