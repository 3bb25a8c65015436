package import ControlAPI
package import NodeCore
package import WebServer
package import Wire

/// The raw material of vitals, traffic series and the event log, and where they go. Only `loadEventLog` blocks.
package protocol TelemetryAccess: Sendable {
    var inbox: TelemetryInbox { get }
    /// The events of all parts since the daemon's start, with their times. It has one consumer.
    var submittedEvents: AsyncStream<(SubmittedEvent, Instant)> { get }
    /// The web server's counts of responses to visitors; nil without a server.
    var responseCounts: ResponseCounts? { get }
    /// Whether quiet hours keep the lights off.
    var areLightsDark: Bool { get }
    /// The free space below which the node stops writing.
    var minFreeBytes: UInt64 { get }

    /// Sends a datagram to these peers, or to all. Its first byte must not be 5, which stands for conditions.
    func send(_ datagram: [UInt8], to peers: [NodeID]?)
    /// Returns at most `limit` bytes of the event log's file; empty if there is none.
    func loadEventLog(limit: Int) -> [UInt8]
    /// Queues a write that replaces that file or appends to it.
    func saveEventLog(_ bytes: [UInt8], replacesFile: Bool, onFailure: @escaping @Sendable () -> Void)
}

/// An event that hasn't been logged yet.
package enum SubmittedEvent: Sendable {
    /// Only this node knows of it.
    case own(ClusterEvent.Kind, ClusterEvent.Level, text: String)
    /// Every node sees it, with the same key.
    case observed(ClusterEvent.Kind, ClusterEvent.Level, text: String, key: String)
    /// The node's state machine has reported it.
    case node(Event)
}

/// The job that reads the sensors. The self-check drives it, so that it needs no thread and no timer.
package protocol HardwareWatcher: Sendable {
    /// The free space on the data's disk at the last `tick`; nil if it is unknown.
    var freeDiskBytes: UInt64? { get }

    /// Reads the disk's state, on a thread that a failing card may block.
    func readDisk()
    /// Does the periodic work, about once a second.
    func tick(isDiskReadable: Bool, at now: Instant)
    /// Adds the readings and problems, which stand among the node's own metrics.
    func writeHardwareMetrics(to page: inout MetricsPage)
}
