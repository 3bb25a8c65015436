import Glibc
import Testing
import Wire

@testable import DNSFailover
@testable import HomeRecords

/// `make simulate-failover` sets `FAILOVER_SEEDS` for another number of seeds, or `FAILOVER_SEED` for one with its log.
struct FailoverSimulationTests {
    private static func setting(_ name: String) -> UInt64? { getenv(name).flatMap { UInt64(String(cString: $0)) } }

    @Test("under random faults the record never flaps, and ends at a reachable home", arguments: 0..<4 as Range<UInt64>)
    func seeds(part: UInt64) {
        let only = Self.setting("FAILOVER_SEED")
        let seeds = only.map { $0..<($0 + 1) } ?? 0..<(Self.setting("FAILOVER_SEEDS") ?? 200)
        for seed in seeds where seed % 4 == part {
            let scenario = FailoverScenario(seed: seed)
            let violations = scenario.run()
            if only != nil { print(scenario.world.log.joined(separator: "\n")) }
            #expect(violations == [], "make simulate-failover SEED=\(seed)")
        }
    }

    /// Whether some seed finds this violation when calls are changed on their way.
    private func finds(_ violation: String, tamper: @escaping (ProviderCall) -> ProviderCall) -> Bool {
        (UInt64(0)..<200).contains { seed in
            let scenario = FailoverScenario(seed: seed)
            scenario.world.tamper = tamper
            return scenario.run().contains { $0.contains(violation) }
        }
    }

    private func records(of call: ProviderCall) -> (old: OwnerRecord?, new: OwnerRecord?) {
        guard case .write(_, let texts?, _) = call else { return (nil, nil) }
        return (OwnerRecord(among: texts.old), OwnerRecord(among: texts.new))
    }

    @Test("the checker notices an owner that doesn't answer challenges")
    func noAnswers() {
        let isFound = finds("although it works") { call in
            let (old, new) = records(of: call)
            return old?.challenge != nil && old?.term == new?.term ? .readTexts(name: call.name) : call
        }
        #expect(isFound)
    }

    @Test("the checker notices standbys that never take over")
    func noTakeover() {
        #expect(finds("should point to") { records(of: $0).new?.reason == .failover ? .readTexts(name: $0.name) : $0 })
    }

    @Test("the checker notices a foreign record that is deleted")
    func deletesForeignText() {
        let isFound = finds("foreign TXT") { call in
            guard case .write(let name, let texts?, let addresses) = call else { return call }
            return .write(name: name, texts: .init(old: texts.old, new: texts.new.suffix(1)), addresses: addresses)
        }
        #expect(isFound)
    }
}
