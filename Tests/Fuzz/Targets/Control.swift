@testable import Alerts
@testable import BackupRestore
@testable import BrambleDaemon
@testable import ControlAPI
@testable import DNS
@testable import Drill
@testable import HomeLinking
@testable import Internet
@testable import Settings
@testable import SystemUpdates
@testable import LinuxPlatform
@testable import Maintenance
@testable import Telemetry

extension FuzzTarget {
    /// Request lines on the control socket. The first byte sets the fragment size, which must not affect the result.
    static let control = FuzzTarget("control", maxLength: 2000) {
        let lines = [
            "{\"command\":\"status\"}\n",
            "{\"command\":\"identify\",\"node\":\"pi-oak\"}\r\n{\"command\":\"reload\"}\n",
            "{\"command\":\"identify\",\"node\":\"pi\",\"seconds\":60}\n{\"command\":\"identified\",\"number\":7}\n",
            "{\"command\":\"drain\"}\n{\"command\":\"resume\",\"node\":\"0a\"}\n", "\n\n{\"command\":1}\nnonsense\n",
            "{\"command\":\"resign\",\"address\":\"192.0.2.250\",\"more\":[1.5e3,null,{\"a\":\"\\ud83d\\ude00\"}]}\n{",
            #"{"command":"drill","drill":{"sync":{"report":{"number":1,"runner":"a","revision":0,"phase":"plug","#
                + #""address":"","plug":true,"steps":[{"id":"a","name":"b","state":"passed","findings":[]}]}}}}\#n"#,
        ]
        return lines.enumerated().map { [UInt8($0.offset * 40)] + Array($0.element.utf8) }
    } check: { bytes throws(Violation) in
        let maxLength = 500
        let sent = Array(bytes.dropFirst())
        var rest = sent
        let whole = try? LineBuffer.takeLines(from: &rest, maxLength: maxLength)
        let fragmentSize = 1 + Int(bytes.first ?? 0)
        var partial: [UInt8] = []
        var fragmented: [String]? = []
        for start in stride(from: 0, to: sent.count, by: fragmentSize) where fragmented != nil {
            partial += sent[start..<min(sent.count, start + fragmentSize)]
            let lines = try? LineBuffer.takeLines(from: &partial, maxLength: maxLength)
            fragmented = lines.flatMap { lines in fragmented.map { $0 + lines } }
            try require(fragmented == nil || partial.count <= maxLength, "\(partial.count) bytes are kept")
        }
        try require(whole == fragmented, "the lines depend on how they arrive")
        for line in whole ?? [] { try check(line: line) }
    }

    private static let parser = OperationParser(
        OperationRouter.routes.map(\.type) + [
            TelemetryRequest.self, LogRequest.self, PowerRequest.self, GetSupportFile.self, GetVisits.self,
            DrillRequest.self, RestoreRequest.self, NightlyRequest.self, GetUpdateStatus.self, StartUpdate.self,
            ContinueUpdate.self, CancelUpdate.self, RollBackUpdate.self, HomeRequest.self, TestAlert.self,
            DrainApp.self, ResumeApp.self, CheckOutside.self, SetUpRoute53Failover.self, RemoveRoute53Failover.self,
        ])

    /// Checks that a line round-trips as a request and as JSON, or is rejected with a printable error.
    private static func check(line: String) throws(Violation) {
        do {
            let request = try parser.parse(line)
            let decoded = try? parser.parse(request.line).line
            try require(decoded == request.line, "a request changes on the way: \(line)")
        } catch let parseError as Refusal {
            try checkErrorMessage(parseError.description)
        } catch {
            throw Violation(description: "\(error)")
        }
        guard let value = try? JSONCoding.decode(JSONValue.self, from: line.utf8) else { return }
        let text = try require(try? JSONCoding.string(value), "a value cannot be written")
        try require((try? JSONCoding.decode(JSONValue.self, from: text.utf8)) == value, "a value changes on the way")
    }

    /// Checks that an error message is short and has no control characters.
    private static func checkErrorMessage(_ message: String) throws(Violation) {
        try require(
            !message.unicodeScalars.contains { $0.value < 32 || $0.value == 127 }, "a terminal obeys \(message)")
        try require(message.utf8.count < 500, "a refusal of \(message.utf8.count) bytes")
    }

    /// A packet from a raw IPv4 socket, which includes the IP header.
    static let rawPacket = FuzzTarget("raw-packet", maxLength: 200) {
        [[0x45] + [UInt8](repeating: 0, count: 27), [0x4F] + [UInt8](repeating: 1, count: 60), [0x60, 0], []]
    } check: { bytes throws(Violation) in
        let packet = [0, 0] + bytes
        // Pass a slice with a non-zero start index, to catch indexing mistakes.
        guard let payload = AdvertisementSocket.payload(of: packet[2...], isIPv4: true) else { return }
        try require(payload.count <= bytes.count - 20, "a payload that overlaps its header")
        try require(payload.elementsEqual(bytes.suffix(payload.count)), "a payload that is not the packet's end")
    }
}
