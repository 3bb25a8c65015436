import ClusterState
import Testing

@testable import BrambleDaemon

struct AppStageTrackerTests {
    @Test("only an app that is added after startup, and that the cluster doesn't know, is new")
    func newApps() {
        var tracker = AppStageTracker()
        func next(_ app: String, _ stored: AppStage? = nil, isHealthy: Bool = false, isSynced: Bool = true) -> AppStage?
        {
            tracker.nextStage(of: app, stored: stored, isHealthy: isHealthy, isSynced: isSynced)
        }
        _ = tracker.configure(["old", "gone"])
        let removed = tracker.configure(["old", "shop", "known"])
        #expect(removed == ["gone"])
        #expect(next("old") == nil)
        #expect(next("known", isSynced: false) == nil)
        #expect(next("known", .answered) == nil)
        #expect(next("shop") == .new)
        #expect(next("shop", .new, isHealthy: true) == .answered)
        #expect(tracker.added.isEmpty)
    }
}
