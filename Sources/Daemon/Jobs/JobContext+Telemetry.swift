internal import FeatureKit
internal import NodeCore
internal import Settings
internal import WebServer
internal import Wire

extension JobContext: TelemetryAccess {
    var inbox: TelemetryInbox { daemonState.telemetry }
    var submittedEvents: AsyncStream<(SubmittedEvent, Instant)> { daemonState.events.submissions.stream }
    var responseCounts: ResponseCounts? { daemonState.snapshot.readResponseCounts?() }
    var areLightsDark: Bool { daemonState.snapshot.quietHours.status == .dark }
    var minFreeBytes: UInt64 { StoreProbe.minFreeBytes }

    func send(_ datagram: [UInt8], to peers: [NodeID]?) {
        mailbox.post(.updateNode { node, _ in node.sendTelemetry(datagram, to: peers) })
    }

    func loadEventLog(limit: Int) -> [UInt8] { files.loadEvents(limit: limit) }

    func saveEventLog(_ bytes: [UInt8], replacesFile: Bool, onFailure: @escaping @Sendable () -> Void) {
        fileWriter.save(events: bytes, replacesFile: replacesFile, onFailure: onFailure)
    }
}
