import Testing
import WebServer

@testable import BrambleDaemon

struct DaemonStateTests {
    /// Reads the daemon state when it is freed, which is impossible while its lock is held.
    private final class Witness: Sendable {
        let daemonState: DaemonState

        init(_ daemonState: DaemonState) {
            self.daemonState = daemonState
        }

        deinit { _ = daemonState.snapshot }
    }

    @Test("what was known before is freed outside of the lock")
    func frees() {
        let daemonState = DaemonState()
        do {
            let witness = Witness(daemonState)
            daemonState.update { $0.readTraffic = { withExtendedLifetime(witness) { HTTPServer.TrafficStatistics() } } }
        }
        daemonState.update { $0.readTraffic = nil }
        #expect(daemonState.snapshot.readTraffic == nil)
    }
}
