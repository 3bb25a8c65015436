import Alerting
import Testing
import Wire

@testable import DNSFailover
@testable import HomeRecords

/// Single faults, in the simulator's virtual time.
struct FailoverTests {
    private let name = FailoverWorld.name

    /// A world in which the first home has the names, and has probed the others.
    private func settled(
        _ count: Int = 2, seed: UInt64 = 1, hasWitness: Bool = true, prepare: (FailoverWorld) -> Void = { _ in }
    ) -> FailoverWorld {
        let world = FailoverWorld(homeCount: count, seed: seed, names: [name, "www." + name], hasWitness: hasWitness)
        prepare(world)
        world.startAll()
        world.run(seconds: 70 + Int(seed % 7))
        return world
    }

    private func warnings(_ world: FailoverWorld, _ home: Int, _ code: Condition.Code? = nil) -> String {
        world.homes[home].workers.flatMap(\.machine.status.conditions).filter { $0.code == code ?? $0.code }.map(
            \.details
        ).joined(separator: " ")
    }

    @Test("a home that is cut off loses both names to the next one within 30 s", arguments: [2, 3, 8])
    func cutOff(count: Int) {
        for seed: UInt64 in 0..<(count == 8 ? 3 : 12) {
            let world = settled(count, seed: seed) { $0.maxLatency = 250 }
            world.homes[0].isOnline = false
            world.run(seconds: 30)
            for name in world.settings.names { #expect(world.provider.names[name]?.addresses == [world.homes[1].ipv4]) }
            #expect(world.moves.map(\.to) == [0, 1] && world.provider.peakRequests(within: .seconds(10)) <= 50)
        }
    }

    @Test("the names return only after the first home has worked for the whole delay")
    func failBack() {
        let world = settled()
        for (isOnline, seconds) in [(false, 40), (true, 45), (false, 30), (true, 55)] {
            world.homes[0].isOnline = isOnline
            world.run(seconds: seconds)
            #expect(world.owner == 1)
        }
        world.run(seconds: 30)
        #expect(world.moves.map(\.to) == [0, 1, 0])
    }

    @Test("homes that can't see each other change nothing, and say so", arguments: [2, 8])
    func lineCut(count: Int) {
        let world = settled(count)
        for one in 0..<count { for other in 0..<one { world.cutLines.insert([one, other]) } }
        world.run(seconds: 600)
        #expect(world.moves.count == 1 && warnings(world, 1, .dnsFailover).contains("is online"))
        #expect(world.provider.peakRequests(within: .seconds(300)) <= 1200)
        world.homes[0].isOnline = false
        world.run(seconds: 60)
        #expect(world.moves.count == 2)
    }

    @Test("a home that is online gives way if its port is closed or it can't serve", arguments: [true, false])
    func givesWay(isPort: Bool) {
        let world = settled()
        if isPort { world.homes[0].isPortOpen = false } else { world.homes[0].canServe = false }
        world.run(seconds: 30)
        #expect(world.owner == 1)
        world.run(seconds: 300)
        #expect(world.moves.map(\.to) == [0, 1])
    }

    @Test(
        "a home that nobody can reach never takes the names, even if it comes first", arguments: [true, false], [0, 1])
    func unreachable(hasWitness: Bool, closed: Int) {
        let world = settled(hasWitness: hasWitness) { $0.homes[closed].isPortOpen = false }
        world.homes[1 - closed].isOnline = false
        world.run(seconds: 400)
        #expect(world.moves.map(\.to) == [1 - closed] && warnings(world, closed).contains("doesn't take them over"))
    }

    @Test("a standby whose port was closed later doesn't take the names")
    func closedLater() {
        let world = settled()
        world.homes[1].isPortOpen = false
        world.run(seconds: 50)
        world.homes[0].isOnline = false
        world.run(seconds: 120)
        #expect(world.owner == 0)
    }

    @Test("after a power cut in both homes, the one that returns takes the names")
    func bothRestart() {
        let world = settled()
        (world.homes[0].isOnline, world.homes[0].workers, world.homes[1].workers) = (false, [], [])
        world.homes[1].lease += 1
        world.startWorker(in: 1)
        world.run(seconds: 40)
        #expect(world.provider.names[name]?.addresses == [world.homes[1].ipv4])
    }

    @Test("a new address is no reason to fail over")
    func newAddress() {
        let world = settled()
        world.homes[0].lease += 1
        world.run(seconds: 60)
        #expect(world.moves.count == 1 && world.provider.names[name]?.addresses == [world.homes[0].ipv4])
    }

    @Test("nothing is written while nothing changes, not even by a new worker", arguments: [true, false], [1, 2])
    func idle(hasWitness: Bool, count: Int) {
        let world = settled(count, hasWitness: hasWitness)
        let writes = world.provider.writeCount
        world.homes[0].workers = []
        world.startWorker(in: 0)
        world.run(seconds: 700)
        #expect(writes >= 2 && world.provider.writeCount == writes && warnings(world, 0) == "")
    }

    @Test(
        "names that can expire are refreshed once after a start, by their owner, if allowed", arguments: [true, false])
    func refresh(isAllowed: Bool) {
        let world = settled(hasWitness: false) {
            $0.settings.namesExpire = true
            $0.settings.allowsEarlyRefresh = isAllowed
        }
        let writes = world.provider.writeCount
        // The first worker has written the names, so it knows that they are fresh.
        world.homes[0].workers = []
        world.startWorker(in: 0)
        world.run(seconds: 7500)
        #expect(world.provider.writeCount == writes + (isAllowed ? 2 : 0) && world.moves.count == 1)
    }

    @Test("a record that only seems foreign to a new worker is read again before its alert is due")
    func foreignAtStart() throws {
        let (world, www) = (settled(), "www." + name)
        let records = world.provider.names[www]
        var record = try #require(records?.owner)
        record.owner = HomeID(99)
        world.provider.names[www]?.texts = [record.text]
        world.homes[1].workers = []
        world.startWorker(in: 1)
        world.run(seconds: 5)
        #expect(warnings(world, 1, .dnsName).contains("another Bramble"))
        world.provider.names[www] = records
        world.run(seconds: 15)
        #expect(warnings(world, 1, .dnsName) == "")
    }

    @Test("a failed lookup removes nothing, but a takeover removes the old home's AAAA record")
    func ipv6() {
        let world = settled { $0.homes[0].hasIPv6 = true }
        world.homes[0].hasIPv6 = false
        world.run(seconds: 60)
        #expect(world.provider.names[name]?.addresses.count == 2)
        world.homes[0].isOnline = false
        world.run(seconds: 40)
        #expect(world.provider.names[name]?.addresses == [world.homes[1].ipv4])
    }

    @Test("a name's single old address is replaced, and a foreign one of the other version stays with a warning")
    func adopts() {
        let foreign = IPAddress.v6(0x2001 << 48, 1)
        let world = settled(1) { $0.provider.names[name] = .init(addresses: [.v4(1), foreign]) }
        #expect(world.provider.names[name]?.addresses == [world.homes[0].ipv4, foreign])
        #expect(warnings(world, 0, .dnsRecord).contains("Delete that AAAA record"))
    }

    @Test("two workers of one home don't overwrite each other's IPv6 address in turn")
    func twoWorkers() {
        let world = settled { $0.homes[0].hasIPv6 = true }
        let writes = world.provider.writeCount
        world.startWorker(in: 0)
        world.run(seconds: 250)
        #expect(world.provider.writeCount == writes + 2)
    }

    @Test("the names of a removed home are taken, and it leaves them alone")
    func removal() {
        let world = settled()
        let ids = world.homes.map(\.id)
        world.adjustSettings = { home, settings in (settings.homes, settings.removed) = ([ids[home]], [ids[1 - home]]) }
        (world.homes[0].workers, world.homes[1].workers) = ([], [])
        world.startAll()
        world.run(seconds: 700)
        #expect(world.moves.map(\.to) == [0, 1] && warnings(world, 0, .dnsName).contains("another Bramble"))
    }

    @Test("homes that are apart and have different lists of names don't fight over a common one")
    func differentNames() {
        let world = settled { world in
            world.cutLines = [[0, 1]]
            world.adjustSettings = { home, settings in
                settings.homes = home == 0 ? settings.homes : settings.homes.reversed()
                settings.names = ["a\(home).example.org", FailoverWorld.name]
            }
        }
        world.run(seconds: 400)
        let moves = world.moves.count
        world.run(seconds: 1000)
        #expect(moves >= 1 && world.moves.count == moves)
    }

    @Test("a home's own name follows it while another home has the shared ones", arguments: [true, false])
    func ownName(hasWitness: Bool) {
        let world = settled(hasWitness: hasWitness) { $0.adjustSettings = { $1.ownName = "h\($0).example.org" } }
        world.homes[1].lease += 1
        world.run(seconds: 60)
        #expect(world.provider.names["h1.example.org"]?.addresses == [world.homes[1].ipv4] && world.owner == 0)
    }

    @Test("with Route 53's own failover, each home only keeps its address current")
    func route53() throws {
        let world = settled { $0.settings.names = [FailoverWorld.name] }
        var record = try #require(world.provider.names[name]?.owner)
        record.route53 = world.homes.map { .init($0.id, addresses: AddressPair([$0.ipv4])) }
        world.provider.names[name] = .init(texts: [record.text])
        world.run(seconds: 20)
        world.homes[0].isOnline = false
        world.homes[1].lease += 1
        world.run(seconds: 200)
        let addresses = AddressPair([world.homes[1].ipv4])
        #expect(
            world.provider.route53Updates.last == .updateRoute53(name: name, isPrimary: false, addresses: addresses))
        #expect(world.provider.route53Updates.count == 3 && world.provider.names[name]?.addresses == [])
    }

    @Test("without a witness, the names still move and return")
    func bestEffort() {
        let world = settled(hasWitness: false)
        world.homes[0].isOnline = false
        world.run(seconds: 45)
        #expect(world.owner == 1)
        world.homes[0].isOnline = true
        world.run(seconds: 150)
        #expect(world.moves.map(\.to) == [0, 1, 0])
    }

    @Test("without a witness, a cut line moves the names once and no more", arguments: [2, 3])
    func bestEffortLineCut(count: Int) {
        let world = settled(count, hasWitness: false)
        for one in 0..<count { for other in 0..<one { world.cutLines.insert([one, other]) } }
        world.run(seconds: 900)
        #expect(world.moves.map(\.to) == [0, 1])
    }

    @Test("without a witness, an address that no home has is replaced, even if it was never seen working")
    func bestEffortOrphan() {
        let world = settled(hasWitness: false)
        world.homes[0].isPortOpen = false
        world.provider.names[name]?.addresses = [.v4(1)]
        world.run(seconds: 200)
        #expect(world.owner == 1)
    }

    @Test("a provider that keeps failing is a warning, and is asked less and less")
    func providerDown() {
        let world = settled(1) { $0.provider.errorRate = 1 }
        world.run(seconds: 600)
        #expect(warnings(world, 0).contains("can't update DNS") && world.provider.requests.count < 30)
        world.provider.errorRate = 0
        world.run(seconds: 80)
        #expect(world.owner == 0 && warnings(world, 0) == "")
    }

    @Test("without a witness, an update that keeps failing is a warning, and is repeated once a minute")
    func bestEffortFailures() {
        let world = settled(hasWitness: false) { $0.settings.names = [FailoverWorld.name] }
        world.provider.failsWrites = true
        world.homes[0].isOnline = false
        world.run(seconds: 600)
        #expect((5...13).contains(world.provider.failedWriteCount) && warnings(world, 1).contains("can't update"))
        world.provider.failsWrites = false
        world.run(seconds: 80)
        #expect(world.owner == 1 && !warnings(world, 1).contains("can't update"))
    }

    @Test("a removed home that is still in Route 53's own failover is a warning")
    func route53Removal() throws {
        let world = settled { $0.settings.names = [FailoverWorld.name] }
        var record = try #require(world.provider.names[name]?.owner)
        record.route53 = world.homes.map { .init($0.id, addresses: AddressPair([$0.ipv4])) }
        world.provider.names[name] = .init(texts: [record.text])
        let ids = world.homes.map(\.id)
        world.adjustSettings = { _, settings in (settings.homes, settings.removed) = ([ids[0]], [ids[1]]) }
        (world.homes[0].workers, world.homes[1].workers) = ([], [])
        world.startWorker(in: 0)
        world.run(seconds: 20)
        #expect(warnings(world, 0).contains("no longer linked"))
    }
}
