import Wire

@testable import DNSFailover
@testable import HomeRecords

/// One seeded run: random faults, then a time without new ones, then the checks.
final class FailoverScenario {
    private enum Fault: CaseIterable {
        case homeOffline, powerCut, lineCut, portClosed, cannotServe, newAddress, workerRestart, secondWorker
        case providerErrors, providerDown, throttling
    }

    private static let faultSeconds = 300
    private static let calmSeconds = 420
    private static let names = [FailoverWorld.name, "www.example.org", "*.example.org"]
    private static let foreign: [String: SimulatedProvider.Records] = [
        "alias.example.org": .init(isCNAME: true),
        "balanced.example.org": .init(addresses: [.v4(1), .v4(2)]),
        "another.example.org": .init(
            texts: ["bramble=1 owner=00000000000000ff term=9 ttl=60 at=0.0.0.3 why=first"], addresses: [.v4(3)]),
    ]

    let world: FailoverWorld
    private let checker: FailoverChecker
    private var isCalm = false

    init(seed: UInt64) {
        var random = SeededGenerator(seed: ~seed)
        let homeCount = seed % 25 == 24 ? 8 : [1, 2, 2, 2, 2, 3, 3, 4].randomElement(using: &random) ?? 2
        let names = Array(Self.names.prefix(Int.random(in: 1...3, using: &random)))
        let foreign = Self.foreign.sorted { $0.key < $1.key }.filter { _ in Int.random(in: 0..<4, using: &random) == 0 }
        let hasWitness = seed % 5 != 3
        let untouchable = foreign.filter { hasWitness || $0.value.texts.isEmpty }
        let broken = seed % 7 == 6 ? ["broken.example.org"] : []
        world = FailoverWorld(
            homeCount: homeCount, seed: seed, names: names + untouchable.map(\.key) + broken, hasWitness: hasWitness)
        for name in broken {
            world.provider.faults[name] = SimulatedProvider.Fault.allCases.randomElement(using: &random)
        }
        world.provider.names = Dictionary(uniqueKeysWithValues: untouchable.map { ($0.key, $0.value) })
        world.provider.names[FailoverWorld.name] = .init(texts: ["v=spf1 -all"])
        world.probeLoss = 0.01
        for index in world.homes.indices {
            world.homes[index].hasIPv6 = Bool.random(using: &random)
            world.homes[index].isPortOpen = Int.random(in: 0..<6, using: &random) > 0
        }
        checker = FailoverChecker(world, names: names)
        world.note("homes with an open port: \(world.homes.map(\.isPortOpen)), witness: \(hasWitness)")
    }

    /// Runs the scenario, and returns what went wrong.
    func run() -> [String] {
        world.startAll()
        world.run(seconds: Int.random(in: 0...60, using: &world.random))
        let end = world.now.advanced(by: .seconds(Self.faultSeconds))
        while world.now < end {
            inject(Fault.allCases.randomElement(using: &world.random) ?? .lineCut)
            world.run(seconds: Int.random(in: 1...70, using: &world.random))
        }
        // The faults of homes and lines stay as they are, or all end.
        isCalm = true
        (world.provider.errorRate, world.probeLoss) = (0, 0)
        let heals = Int.random(in: 0..<3, using: &world.random) == 0
        if heals { world.cutLines = [] }
        for index in world.homes.indices {
            if heals { (world.homes[index].isOnline, world.homes[index].canServe) = (true, true) }
            // A worker that is left alone writes its own addresses again after a while. A new one does at once.
            if world.homes[index].workers.count > 1 { world.homes[index].workers = [] }
            if world.homes[index].workers.isEmpty, world.homes[index].isOnline { world.startWorker(in: index) }
        }
        world.note("no more faults; all end: \(heals)")
        world.run(seconds: 120)
        let calmSince = world.now
        world.run(seconds: Self.calmSeconds - 120)
        checker.checkEnd(calmSince: calmSince)
        return world.violations
    }

    private func inject(_ fault: Fault) {
        let anyHome = Int.random(in: world.homes.indices, using: &world.random)
        let home = Bool.random(using: &world.random) ? world.owner ?? anyHome : anyHome
        let other = Int.random(in: world.homes.indices, using: &world.random)
        let seconds = [2, 10, 20, 40, 100, 250].randomElement(using: &world.random) ?? 0
        world.note("\(fault) at home \(home) (and \(other)) for \(seconds) s")
        func later(_ undo: @escaping (FailoverWorld) -> Void) {
            world.after(.seconds(seconds)) { [weak self] in if self?.isCalm == false { undo($0) } }
        }
        func stopWorkers() {
            world.homes[home].workers = []
            later { if $0.homes[home].workers.isEmpty { $0.startWorker(in: home) } }
        }
        switch fault {
        case .homeOffline, .powerCut:
            world.homes[home].isOnline = false
            later { $0.homes[home].isOnline = true }
            if fault == .powerCut {
                world.homes[home].lease += 1
                stopWorkers()
            }
        case .lineCut:
            world.cutLines.insert([home, other])
            later { $0.cutLines.remove([home, other]) }
        case .portClosed:
            guard world.homes[home].isPortOpen else { return }
            world.homes[home].isPortOpen = false
            later { $0.homes[home].isPortOpen = true }
        case .cannotServe:
            world.homes[home].canServe = false
            later { $0.homes[home].canServe = true }
        case .newAddress: world.homes[home].lease += 1
        case .workerRestart: stopWorkers()
        case .secondWorker:
            guard world.homes[home].workers.count == 1 else { return }
            world.startWorker(in: home)
            later { $0.homes[home].workers = $0.homes[home].workers.suffix(1) }
        case .providerErrors, .providerDown:
            world.provider.errorRate = fault == .providerDown ? 1 : 0.3
            later { $0.provider.errorRate = 0 }
        case .throttling: world.provider.throttledUntil = world.now.advanced(by: .seconds(min(seconds, 60)))
        }
    }
}
