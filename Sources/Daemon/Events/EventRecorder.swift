internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Wire

/// The queue through which any thread adds events to the cluster's event log.
final class EventRecorder: EventSink {
    let submissions = AsyncStream.makeStream(of: (SubmittedEvent, Instant).self, bufferingPolicy: .bufferingNewest(256))

    /// Adds an event of this node, which all nodes get. Doesn't block.
    /// - Parameter text: Full sentences without secrets. It is escaped, and cut to 255 bytes.
    func record(_ kind: ClusterEvent.Kind, _ text: String, level: ClusterEvent.Level = .info) {
        submit(.own(kind, level, text: text), at: MonotonicClock.now())
    }

    /// Adds an event that every node sees. `key` must be the same on all of them, and different for each event.
    func observe(_ kind: ClusterEvent.Kind, _ text: String, level: ClusterEvent.Level = .info, key: String) {
        submit(.observed(kind, level, text: text, key: key), at: MonotonicClock.now())
    }

    /// Queues a submission. Doesn't block.
    func submit(_ submission: SubmittedEvent, at now: Instant) { submissions.continuation.yield((submission, now)) }
}
