internal import ControlAPI
internal import Dashboard
internal import FeatureKit
internal import LinuxPlatform
internal import Wire

/// The stream's event `status`: at once after a change, and once a second for counters and ages.
struct StatusFeed: Sendable {
    let daemonState: DaemonState

    private static let refreshInterval = Duration.seconds(1)
    /// The min time between two reports, which bounds the cost of a burst of changes.
    private static let minInterval = Duration.milliseconds(50)

    var topic: StreamTopic { .state("status", scope: .read, of: StatusReport.self) { await run($0) } }

    /// Needs no timer, because the node thread publishes its state at least twice a second.
    private func run(_ send: (StatusReport) -> Void) async {
        var last: (report: StatusReport, at: Instant)?
        for await _ in daemonState.updateCount.values() {
            let (snapshot, now) = (daemonState.snapshot, MonotonicClock.now())
            let isDue = last.map {
                $0.at.advanced(by: Self.refreshInterval) <= now || Self.hasChanged(snapshot, since: $0)
            }
            if isDue ?? true {
                let report = StatusBuilder.report(snapshot, at: now)
                last = (report, now)
                send(report)
            }
            guard await sleepUnlessCancelled(Self.minInterval) else { return }
        }
    }

    /// Whether more than counters and ages has changed. A report for the earlier time has the same ages.
    static func hasChanged(_ snapshot: DaemonState.Snapshot, since last: (report: StatusReport, at: Instant)) -> Bool {
        var report = StatusBuilder.report(snapshot, at: last.at)
        (report.http, report.drops) = (last.report.http, last.report.drops)
        return report != last.report
    }
}
