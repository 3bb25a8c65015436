import Wire

@testable import DNSFailover
@testable import HomeRecords

/// Homes, the lines between them and a DNS provider, in virtual time. The same seed gives the same run.
final class FailoverWorld {
    /// A change of the home that the first name points to.
    struct Move {
        let at: Instant
        let from: Int?
        let to: Int
        /// When the witness record got this owner. The first name may be a copy that follows later.
        let decidedAt: Instant
    }

    static let name = "example.org"

    var homes: [SimulatedHome]
    var provider = SimulatedProvider()
    /// The pairs of homes that can't reach each other.
    var cutLines: Set<Set<Int>> = []
    var random: SeededGenerator
    /// The settings of all homes, apart from `own`.
    var settings: FailoverSettings
    /// Changes the settings of one home's workers.
    var adjustSettings: (Int, inout FailoverSettings) -> Void = { _, _ in }
    /// Returns the call that reaches the provider in place of a worker's.
    var tamper: (ProviderCall) -> ProviderCall = { $0 }
    /// The share of probes that are lost.
    var probeLoss = 0.0
    /// The longest time from a home to the provider, in milliseconds.
    var maxLatency = 400
    /// Runs once a second.
    var onSecond: () -> Void = {}
    var onMove: (Move) -> Void = { _ in }
    private(set) var now = Instant.zero
    private(set) var moves: [Move] = []
    private(set) var violations: [String] = []
    private(set) var log: [String] = []

    /// The pending events, latest first.
    private var queue: [(at: Instant, run: (FailoverWorld) -> Void)] = []
    private var workerCount = 0
    /// When each term was first written.
    private var termStarts: [UInt32: Instant] = [:]
    /// When each pair of homes could last have a link, and when it last couldn't.
    private var linkTimes: [(up: Instant?, down: Instant)]

    init(homeCount: Int, seed: UInt64 = 1, names: [String] = [name], hasWitness: Bool = true) {
        homes = (0..<homeCount).map { SimulatedHome(index: $0) }
        random = SeededGenerator(seed: seed)
        settings = FailoverSettings(own: homes[0].id, homes: homes.map(\.id), names: names)
        (settings.failBackDelay, settings.hasWitness, provider.hasWitness) = (.seconds(60), hasWitness, hasWitness)
        linkTimes = Array(repeating: (nil, .zero), count: homeCount * homeCount)
        after(.seconds(1)) { $0.everySecond() }
    }

    /// The home that the first name points to.
    var owner: Int? { provider.names[Self.name]?.addresses.lazy.compactMap(SimulatedHome.index).first }

    func run(seconds: Int, until isDone: () -> Bool = { false }) {
        let end = now.advanced(by: .seconds(seconds))
        while let next = queue.last, next.at <= end {
            queue.removeLast()
            now = next.at
            next.run(self)
            if isDone() { return }
        }
        now = end
    }

    func after(_ delay: Duration, _ run: @escaping (FailoverWorld) -> Void) {
        let time = now.advanced(by: delay)
        var index = queue.count
        while index > 0, queue[index - 1].at.nanoseconds <= time.nanoseconds { index -= 1 }
        queue.insert((time, run), at: index)
    }

    func note(_ text: String) { log.append("\(now) \(text)") }

    func violate(_ text: String) {
        violations.append(text)
        note("VIOLATION: " + text)
    }

    func canTalk(_ one: Int, _ other: Int) -> Bool {
        one != other && homes[one].isOnline && homes[other].isOnline
            && (cutLines.isEmpty || !cutLines.contains([one, other]))
    }

    func canLink(_ one: Int, _ other: Int) -> Bool {
        canTalk(one, other) && (homes[one].isPortOpen || homes[other].isPortOpen)
    }

    func startAll() { for home in homes.indices { startWorker(in: home) } }

    func startWorker(in home: Int) {
        var own = settings
        own.own = homes[home].id
        adjustSettings(home, &own)
        workerCount += 1
        let number = workerCount
        homes[home].workers.append(.init(number: number, machine: Failover(own, seed: random.next(), at: now)))
        after(milliseconds(1...1000)) { $0.tick(home, number, count: 0) }
    }

    private func milliseconds(_ range: ClosedRange<Int>) -> Duration {
        .milliseconds(Int.random(in: range, using: &random))
    }

    private func everySecond() {
        for one in homes.indices {
            for other in homes.indices {
                let index = one * homes.count + other
                if canLink(one, other), !homes[one].workers.isEmpty, !homes[other].workers.isEmpty {
                    if linkTimes[index].down.advanced(by: .seconds(3)) <= now { linkTimes[index].up = now }
                } else {
                    linkTimes[index].down = now
                }
            }
        }
        onSecond()
        after(.seconds(1)) { $0.everySecond() }
    }

    private func tick(_ home: Int, _ number: Int, count: Int) {
        guard let index = homes[home].workers.firstIndex(where: { $0.number == number }) else { return }
        // A dead link takes 30 s to time out.
        let connected = Set(
            homes.indices.filter { other in
                linkTimes[home * homes.count + other].up.map { now < $0.advanced(by: .seconds(30)) } == true
            }.map { homes[$0].id })
        if connected != homes[home].workers[index].connected {
            homes[home].workers[index].connected = connected
            deliver(.connected(connected), home, number)
        }
        if count % 15 == 0 { lookUpAddresses(home, number) }
        deliver(.canServe(homes[home].canServe), home, number)
        after(FailoverTiming.tick + .milliseconds(2)) { $0.tick(home, number, count: count + 1) }
    }

    private func lookUpAddresses(_ home: Int, _ number: Int) {
        guard homes[home].isOnline else { return }
        let addresses = homes[home].addresses(of: number)
        after(milliseconds(50...1000)) { $0.deliver(.addresses(addresses), home, number) }
    }

    private func deliver(_ event: Failover.Event, _ home: Int, _ number: Int) {
        guard let index = homes[home].workers.firstIndex(where: { $0.number == number }) else { return }
        if case .called(.throttled(let delay)) = event {
            homes[home].workers[index].pausedUntil = now.advanced(by: delay)
        }
        for action in homes[home].workers[index].machine.handle(event, at: now) {
            switch action {
            case .refreshAddresses: lookUpAddresses(home, number)
            case .probe(let target): probe(target, from: home, number)
            case .exchange(let other):
                exchange(homes[home].workers[index].machine.report, from: home, number, with: Int(other.value) - 1)
            case .call(let call):
                if now < homes[home].workers[index].pausedUntil { violate("home \(home) ignores a pause") }
                self.call(tamper(call), from: home, number)
            }
        }
    }

    private func probe(_ target: ProbeTarget, from home: Int, _ number: Int) {
        let other = homes.first { $0.ipv4 == target.address && canTalk(home, $0.index) }
        let isLost = Double.random(in: 0..<1, using: &random) < probeLoss
        let works = !isLost && other?.works == true && (target.home ?? other?.id) == other?.id
        let delay = other == nil || isLost ? FailoverTiming.probeTimeout : milliseconds(20...400)
        after(delay) { $0.deliver(.probed(target, works: works), home, number) }
    }

    private func exchange(_ report: FailoverReport, from home: Int, _ number: Int, with other: Int) {
        guard canLink(home, other), let peer = homes[other].workers.last?.number else { return }
        after(.milliseconds(60)) { world in
            world.deliver(.report(report, from: world.homes[home].id), other, peer)
            guard let response = world.homes[other].workers.last?.machine.report else { return }
            world.after(.milliseconds(60)) { $0.deliver(.report(response, from: $0.homes[other].id), home, number) }
        }
    }

    /// A call takes effect even if its worker has died meanwhile.
    private func call(_ call: ProviderCall, from home: Int, _ number: Int) {
        guard homes[home].isOnline else {
            return after(milliseconds(100...5000)) { $0.deliver(.called(.failed("no route")), home, number) }
        }
        after(milliseconds(10...maxLatency)) { world in
            let (before, records) = (world.owner, world.provider.names[call.name])
            let result = world.provider.execute(call, at: world.now, using: &world.random)
            if case .write(let name, let texts, let addresses) = call {
                world.note("home \(home) writes \(name): \(texts?.new.last ?? "") \(addresses?.new ?? []): \(result)")
                if world.provider.names[name]?.owner?.term ?? 0 < records?.owner?.term ?? 0 {
                    world.violate("the term went back")
                }
            }
            let term = world.provider.names[call.name]?.owner?.term
            if let term, term != records?.owner?.term, world.termStarts[term] == nil {
                world.termStarts[term] = world.now
            }
            if let owner = world.owner, owner != before {
                let decidedAt = term.flatMap { world.termStarts[$0] } ?? world.now
                let move = Move(at: world.now, from: before, to: owner, decidedAt: decidedAt)
                world.moves.append(move)
                world.onMove(move)
            }
            world.after(world.milliseconds(10...world.maxLatency)) { $0.deliver(.called(result), home, number) }
        }
    }
}
