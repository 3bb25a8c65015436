internal import Synchronization
package import Wire

/// What the node thread passes to the feature that collects vitals, traffic and events. No call blocks.
package final class TelemetryInbox: Sendable {
    /// The peers' datagrams.
    package let messages = AsyncStream.makeStream(
        of: (bytes: [UInt8], sender: NodeID).self, bufferingPolicy: .bufferingNewest(512))
    /// Counts the moments at which vitals may have changed, while `isObserved`.
    package let changes = LatestValue<UInt64>(0)
    private let observed = Atomic(false)

    package init() {}

    /// Whether a dashboard, a command or a peer waits for changes of the vitals.
    package var isObserved: Bool {
        get { observed.load(ordering: .sequentiallyConsistent) }
        set { observed.store(newValue, ordering: .sequentiallyConsistent) }
    }

    /// Reports that the node thread has published its state.
    package func nodeDidPublish() { if isObserved { changes.update { $0 &+= 1 } } }
}
