internal import ControlAPI
internal import FeatureKit
internal import Synchronization
internal import Wire

/// What the node thread and the control socket pass to `TelemetryServices`. No call blocks.
final class TelemetryInbox: Sendable {
    /// A request, with the callback for its reply.
    struct Request: Sendable {
        let request: TelemetryRequest
        let respond: @Sendable (ControlReply) -> Void
    }

    /// The peers' encoded `TelemetryMessage`s.
    let messages = AsyncStream.makeStream(
        of: (bytes: [UInt8], sender: NodeID).self, bufferingPolicy: .bufferingNewest(512))
    let requests = AsyncStream.makeStream(of: Request.self, bufferingPolicy: .bufferingOldest(256))
    /// Counts the moments at which vitals may have changed, while `isObserved`.
    let changes = LatestValue<UInt64>(0)
    private let observed = Atomic(false)

    /// Whether a dashboard, a command or a peer waits for changes of the vitals.
    var isObserved: Bool {
        get { observed.load(ordering: .sequentiallyConsistent) }
        set { observed.store(newValue, ordering: .sequentiallyConsistent) }
    }

    /// Reports that the node thread has published its state.
    func nodeDidPublish() { if isObserved { changes.update { $0 &+= 1 } } }

    /// Queues a request, or refuses it.
    func enqueue(_ request: TelemetryRequest, respond: @escaping @Sendable (ControlReply) -> Void) {
        if case .enqueued = requests.continuation.yield(Request(request: request, respond: respond)) { return }
        respond(.failure("this node is busy or stopping. Try again, or ask another one"))
    }
}
