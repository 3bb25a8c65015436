internal import ClusterState
internal import FeatureKit

/// Advances the session clock once an hour, while a session can be valid. Otherwise it has no timer and writes nothing.
struct SessionClock: Sendable {
    let writer: RecordWriter

    private static let hour = Duration.seconds(3600)

    /// Runs until the task is cancelled.
    func run() async {
        let (hours, continuation) = AsyncStream.makeStream(of: UInt64?.self, bufferingPolicy: .bufferingNewest(1))
        await withDiscardingTaskGroup { [writer] group in
            group.addTask {
                await writer.daemonState.recordFeed.observe {
                    continuation.yield($0.sessionHour < $0.lastSessionExpiry ? $0.sessionHour : nil)
                }
            }
            for await running in hours {
                guard let hour = running, await sleepUnlessCancelled(Self.hour) else { continue }
                await writer.update({ $0.advanceSessionClock(from: hour) }, until: { $0.sessionHour > hour })
            }
        }
    }
}
