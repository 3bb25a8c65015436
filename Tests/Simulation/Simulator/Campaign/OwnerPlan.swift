import ClusterState
import Wire

/// Plans hosted sites, tokens, wrong wall clocks and outdated cards. It has a generator of its own, so its steps are added
/// to a seed's other faults without changing those.
struct OwnerPlan {
    /// The kinds that are planned here.
    static let kinds: [FaultKind] = [.sites, .tokens, .date, .outdated]

    private(set) var steps: [FaultPlan.Step] = []
    private var random: SeededGenerator
    private let hosts: [HostID]

    init(seed: UInt64, hosts count: Int, length: Duration, kinds: [FaultKind]) {
        (random, hosts) = (SeededGenerator(seed: seed ^ 0x0DE4), (0..<count).map { HostID($0) })
        guard length >= .seconds(1) else { return }
        let isOnlyKind = kinds.count == 1
        if kinds.contains(.date), isOnlyKind || draw(oneIn: 2) { addWrongClocks(length: length) }
        for _ in 0...length.components.seconds / 2 {
            addWork(kinds.filter(Self.kinds.contains), on: hosts, at: length * draw(0...1))
        }
        if kinds.contains(.outdated), isOnlyKind || draw(oneIn: 3) { addOutdatedCard(length: length, kinds: kinds) }
    }

    private mutating func draw(oneIn count: Int) -> Bool { Int.random(in: 0..<count, using: &random) == 0 }
    private mutating func draw(_ range: ClosedRange<Double>) -> Double { .random(in: range, using: &random) }
    private mutating func add(_ fault: Fault, at time: Duration) { steps.append(.init(at: time, fault: fault)) }

    /// Some clocks are wrong from the start, and half of those are set later.
    private mutating func addWrongClocks(length: Duration) {
        for id in hosts.shuffled(using: &random).prefix(Int.random(in: 1...hosts.count, using: &random)) {
            add(.setWallClock(id, draw(oneIn: 2) ? .unset : .farFuture), at: .zero)
            if draw(oneIn: 2) { add(.setWallClock(id, .right), at: length * draw(0...1)) }
        }
    }

    /// One card misses some work, and then gets other work while it runs alone. The others start in any order.
    private mutating func addOutdatedCard(length: Duration, kinds: [FaultKind]) {
        guard let card = hosts.randomElement(using: &random) else { return }
        let others = hosts.filter { $0 != card }
        add(.unplug(card), at: length * draw(0...0.25))
        for _ in 0..<6 { addWork(kinds, on: others, at: length * draw(0.1...0.45)) }
        for id in others { add(.unplug(id), at: length * 0.5) }
        add(.start(card, keepingDisk: true), at: length * 0.5)
        for _ in 0..<4 { addWork(kinds, on: [card], at: length * draw(0.6...0.8)) }
        let isOffAgain = draw(oneIn: 2)
        if isOffAgain { add(.unplug(card), at: length * 0.8) }
        for id in isOffAgain ? hosts : others { add(.start(id, keepingDisk: true), at: length * draw(0.8...1)) }
    }

    /// Adds a command of one of these kinds, on one of these hosts.
    private mutating func addWork(_ kinds: [FaultKind], on hosts: [HostID], at time: Duration) {
        guard
            let kind = [FaultKind.publish, .set, .sites, .tokens].filter(kinds.contains).randomElement(using: &random),
            let id = hosts.randomElement(using: &random)
        else { return }
        let (site, isRemoval) = (RecordContents.hostNames[draw(oneIn: 5) ? 1 : 0], draw(oneIn: 3))
        let command: Intervention =
            switch kind {
            case .publish: .publish(random.next())
            case .set: .changeSettings([.setting("name", to: "w\(steps.count)")])
            case .sites: isRemoval ? .removeSite(site) : .publishSite(site, random.next())
            default: isRemoval ? .revokeToken : .addToken(random.next())
            }
        add(.intervene(command, id), at: time)
    }
}
