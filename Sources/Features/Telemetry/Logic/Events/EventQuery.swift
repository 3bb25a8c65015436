internal import ControlAPI

/// Selects events as a request says, and merges those of several nodes.
struct EventQuery: Sendable {
    private let request: TelemetryRequest

    /// Creates the query of a request.
    init(_ request: TelemetryRequest) { self.request = request }

    /// Returns the requested events of a list that is sorted newest first, without those that the sender has.
    func select(from events: [ClusterEvent]) -> [ClusterEvent] {
        let digits = Array((request.knownEvents ?? "").utf8)
        let known = Set(
            stride(from: 0, to: digits.count, by: 16).map { String(decoding: digits[$0...].prefix(16), as: UTF8.self) })
        let maxAge = request.maxAgeSeconds.map { Int64($0) * 1000 } ?? .max
        return events.filter { $0.ageMilliseconds <= maxAge && request.kinds?.contains($0.kind.rawValue) != false }
            .prefix(request.limit ?? TelemetryRequest.defaultLimit).filter { !known.contains($0.id) }
    }

    /// Returns the request for a peer's events. It names the local ones whose age is exact, which the peer leaves out.
    func peerRequest(having local: [ClusterEvent]) -> TelemetryRequest {
        var peerRequest = request
        peerRequest.action = .localEvents
        // A newer peer has kinds that this node can't decode.
        peerRequest.kinds = ClusterEvent.Kind.allCases.map(\.rawValue).filter { request.kinds?.contains($0) != false }
        peerRequest.knownEvents = local.filter { !$0.isApproximate }.prefix(TelemetryRequest.maxKnownEvents)
            .map(\.id).joined()
        return peerRequest
    }

    /// Merges the local events with the peers', newest first. Of an event's copies, the first with an exact age wins.
    func merge(_ local: [ClusterEvent], with peers: [[ClusterEvent]]) -> [ClusterEvent] {
        var (merged, indices) = ([ClusterEvent](), [String: Int]())
        for event in local + peers.flatMap({ $0.prefix(EventLog.maxCount).map(Self.sanitize) }) {
            guard let index = indices[event.id] else {
                indices[event.id] = merged.count
                merged.append(event)
                continue
            }
            let first = merged[index]
            // Of two lower bounds, the higher one is closer.
            if first.isApproximate, !event.isApproximate || event.ageMilliseconds > first.ageMilliseconds {
                merged[index] = event
            }
            merged[index].time = merged[index].time ?? first.time ?? event.time
        }
        return select(from: merged.sorted { $0.ageMilliseconds < $1.ageMilliseconds })
    }

    private static func sanitize(_ event: ClusterEvent) -> ClusterEvent {
        var event = event
        event.id = event.id.printable(maxLength: 16)
        event.node = event.node?.printable(maxLength: LoggedEvent.maxNameLength)
        event.text = event.text.printable(maxLength: ClusterEvent.maxTextLength)
        event.ageMilliseconds = max(0, event.ageMilliseconds)
        return event
    }
}
