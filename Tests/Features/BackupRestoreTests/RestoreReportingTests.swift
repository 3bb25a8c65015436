import Alerting
import Testing

@testable import BackupRestore

@Suite struct RestoreReportingTests {
    @Test func whatWaitsAndWhatHasFailedAreConditions() {
        let state = RestoredAppState(from: "oak", id: "", apps: [], bytes: 1, to: "elm", problem: "no")
        let restore = RestoreStatus(waiting: ["DNS"], appState: [state])
        #expect(RestoreReporting.conditions(restore).map(\.code) == [.restoreWaiting, .restoreFailed])
    }
}
