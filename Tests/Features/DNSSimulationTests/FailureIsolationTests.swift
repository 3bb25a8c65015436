import Alerting
import Testing
import Wire

@testable import DNSFailover
@testable import HomeRecords

/// Names that fail at the provider while others work.
struct FailureIsolationTests {
    private static let broken = ["a.example.com", "b.example.com"]

    /// The broken names come first, both in the settings and in the alphabet.
    private func start(_ count: Int, _ fault: SimulatedProvider.Fault, hasWitness: Bool) -> FailoverWorld {
        let world = FailoverWorld(homeCount: count, names: Self.broken + [FailoverWorld.name], hasWitness: hasWitness)
        for name in Self.broken { world.provider.faults[name] = fault }
        world.startAll()
        return world
    }

    private func warnings(_ world: FailoverWorld) -> [String] {
        world.homes[0].workers.flatMap(\.machine.status.conditions).map(\.details)
    }

    @Test(
        "names that fail don't delay another, and work again later", arguments: SimulatedProvider.Fault.allCases,
        [true, false])
    func dynamicDNS(fault: SimulatedProvider.Fault, hasWitness: Bool) {
        let world = start(1, fault, hasWitness: hasWitness)
        world.run(seconds: fault == .denied || fault == .writesDenied ? 10 : 60)
        #expect(world.owner == 0)
        for _ in 0..<5 {
            world.run(seconds: 71)
            world.homes[0].lease += 1
            // The address is looked up every 15 s.
            world.run(seconds: 20)
            #expect(world.provider.names[FailoverWorld.name]?.addresses == [world.homes[0].ipv4])
        }
        #expect(warnings(world).map { $0.prefix { $0 != ":" } } == Self.broken.map { "Bramble can't update \($0)" })
        world.provider.faults = [:]
        world.run(seconds: 80)
        for name in Self.broken { #expect(world.provider.names[name]?.addresses == [world.homes[0].ipv4]) }
        #expect(warnings(world) == [])
    }

    @Test(
        "names that fail don't prevent the failover of another", arguments: SimulatedProvider.Fault.allCases,
        [true, false])
    func failover(fault: SimulatedProvider.Fault, hasWitness: Bool) {
        let world = start(2, fault, hasWitness: hasWitness)
        world.run(seconds: 300)
        world.homes[0].isOnline = false
        // Without a witness, a standby first learns by its own updates which names fail.
        world.run(seconds: hasWitness ? 30 : fault == .writesFailing ? 150 : 60)
        #expect(world.moves.map(\.to) == [0, 1])
    }

    @Test("wrong credentials are one warning, and back off for all names")
    func wrongCredentials() {
        let world = start(1, .denied, hasWitness: true)
        world.provider.faults[FailoverWorld.name] = .denied
        world.run(seconds: 600)
        #expect(warnings(world) == ["Bramble can't update DNS: no permission. The records stay as they are."])
        #expect(world.provider.requests.count < 15)
    }

    @Test("a single denial doesn't make the owner leave the witness record alone")
    func singleDenial() {
        let world = FailoverWorld(homeCount: 2, names: [FailoverWorld.name, "www.example.org"])
        world.startAll()
        world.run(seconds: 70)
        world.provider.faults[FailoverWorld.name] = .denied
        var readCount = 0
        world.tamper = { [unowned world] call in
            if call.name == FailoverWorld.name { readCount += 1 }
            if readCount > 1 { world.provider.faults = [:] }
            return call
        }
        world.run(seconds: 10)
        #expect(readCount > 1 && world.homes[0].workers[0].machine.report.witnessName == FailoverWorld.name)
    }
}
