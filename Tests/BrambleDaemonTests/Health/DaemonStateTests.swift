import Testing
import WebServer

@testable import BrambleDaemon

struct DaemonStateTests {
    /// Asks for the facts when it is freed, which nobody can do who holds their lock.
    private final class Witness: Sendable {
        let facts: DaemonState

        init(_ facts: DaemonState) {
            self.facts = facts
        }

        deinit { _ = facts.snapshot }
    }

    @Test("what was known before is freed outside of the lock")
    func frees() {
        let facts = DaemonState()
        do {
            let witness = Witness(facts)
            facts.update { $0.readTraffic = { withExtendedLifetime(witness) { HTTPServer.TrafficStatistics() } } }
        }
        facts.update { $0.readTraffic = nil }
        #expect(facts.snapshot.readTraffic == nil)
    }
}
