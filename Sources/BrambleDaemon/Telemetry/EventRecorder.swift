internal import ControlAPI
internal import LinuxPlatform
internal import Wire

/// The queue through which any thread adds events to the cluster's event log.
final class EventRecorder: Sendable {
    /// An event that hasn't been logged yet.
    struct Submission: Sendable {
        let kind: ClusterEvent.Kind
        let level: ClusterEvent.Level
        let text: String
        let at: Instant
    }

    let submissions = AsyncStream.makeStream(of: Submission.self, bufferingPolicy: .bufferingNewest(256))

    /// Adds an event of this node, which all nodes get. Doesn't block.
    /// - Parameter text: Full sentences without secrets. It is escaped, and cut to 255 bytes.
    func record(_ kind: ClusterEvent.Kind, _ text: String, level: ClusterEvent.Level = .info) {
        submissions.continuation.yield(Submission(kind: kind, level: level, text: text, at: MonotonicClock.now()))
    }
}
