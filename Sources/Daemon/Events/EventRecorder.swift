internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import NodeCore
internal import Telemetry
internal import Wire

/// The queue through which any thread adds events to the cluster's event log. `EventService` empties it.
final class EventRecorder: EventSink {
    /// An event that hasn't been logged yet.
    enum Submission: Sendable {
        /// Only this node knows of it.
        case own(ClusterEvent.Kind, ClusterEvent.Level, text: String)
        /// Every node sees it.
        case observed(LoggedEvent)
        /// The node's state machine has reported it.
        case node(Event)
    }

    let submissions = AsyncStream.makeStream(of: (Submission, Instant).self, bufferingPolicy: .bufferingNewest(256))

    /// Adds an event of this node, which all nodes get. Doesn't block.
    /// - Parameter text: Full sentences without secrets. It is escaped, and cut to 255 bytes.
    func record(_ kind: ClusterEvent.Kind, _ text: String, level: ClusterEvent.Level = .info) {
        submit(.own(kind, level, text: text), at: MonotonicClock.now())
    }

    /// Adds an event that every node sees. `key` must be the same on all of them, and different for each event.
    func observe(_ kind: ClusterEvent.Kind, _ text: String, level: ClusterEvent.Level = .info, key: String) {
        let event = LoggedEvent(id: LoggedEvent.id(of: key), kind, level: level, node: nil, text: text)
        submit(.observed(event), at: MonotonicClock.now())
    }

    /// Queues a submission. Doesn't block.
    func submit(_ submission: Submission, at now: Instant) { submissions.continuation.yield((submission, now)) }
}
