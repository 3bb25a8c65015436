import Alerting
import ControlAPI
import NodeCore
import Wire

@testable import BrambleDaemon
@testable import Telemetry

/// Targets for the datagrams about vitals and events, and for the event log's file.
extension FuzzTarget {
    private static let sampleEvent = LoggedEvent(id: 7, .takeover, level: .warning, node: "oak", text: "It took over.")

    /// A peer's message must fit a datagram, and survive a round trip.
    static let telemetryMessage = FuzzTarget("telemetry-message", maxLength: 1200) {
        let sample = VitalsSample(
            signal: .leader, isDark: false, version: "1.0", uptimeSeconds: 9, hardware: HardwareState(),
            memory: .init(totalBytes: 2, freeBytes: 1))
        let messages: [TelemetryMessage] = [
            .watch(seconds: 16), .vitals(sample), .event(sampleEvent, ageMilliseconds: 3, unixMilliseconds: 1 << 40),
            .traffic(increase: [3, 0, 1, 3], bootCounter: 2, salt: 5),
        ]
        var (tracker, gossip) = (ConditionTracker(), ConditionGossip())
        let conditions = [Instant.zero, .zero.advanced(by: .seconds(9))].flatMap { now in
            let own = [Condition(.notServing, "2a", name: "oak", message: "No port.")]
            return gossip.update(tracker.update(own: own, delay: .zero, at: now), hasPeers: true, at: now)
        }
        return messages.map(\.bytes) + conditions.map(\.datagram)
    } check: { bytes throws(Violation) in
        if let message = try? ConditionGossip.Message(datagram: bytes) {
            try require(message.datagram.count < SealedLink.maxPayloadSize, "\(message) is too long")
            try require((try? ConditionGossip.Message(datagram: message.datagram)) == message, "\(message) changes")
        }
        guard let message = try? TelemetryMessage(decoding: bytes) else { return }
        try require(message.bytes.count < SealedLink.maxPayloadSize, "\(message) is too long")
        try require((try? TelemetryMessage(decoding: message.bytes)) == message, "\(message) changes")
    }

    /// Whatever a file has, the next write leaves an intact one with the same events. The input is tried as a file, and
    /// as a list of payloads that get valid checksums.
    static let eventFile = FuzzTarget("event-file", maxLength: 8192) {
        var store = EventStore(file: [], at: .zero)
        _ = store.add(sampleEvent, at: .zero, date: nil)
        let file = store.flush(at: .zero, date: 1 << 40).bytes
        // The first frame without its checksum is a length-prefixed payload.
        let firstFrame = Array(file.dropFirst(emptyEventFile.count))
        return [file, Array(firstFrame.prefix(Int(firstFrame[1]) + 2)) + InputReader.lengthPrefixed([1])]
    } check: { bytes throws(Violation) in
        var (input, framed) = (InputReader(bytes), emptyEventFile)
        while !input.isEmpty { framed += EventFile.frame(input.readLengthPrefixed()) }
        for file in [bytes, framed] {
            var store = EventStore(file: file, at: .zero)
            let ages = store.events(at: .zero, date: 1 << 40).map(\.ageMilliseconds)
            try require(ages.allSatisfy { $0 >= 0 }, "an event is in the future")
            let write = store.flush(at: .zero, date: nil)
            let reread = EventFile(decoding: write.replacesFile ? write.bytes : file + write.bytes)
            try require(reread.isIntact && reread.log == store.log, "the events change")
        }
    }

    private static let emptyEventFile = Array("bramble-events 1\n".utf8)
}
