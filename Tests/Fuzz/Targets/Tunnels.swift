import Balancing
import LinuxPlatform
import Settings
@testable import Tunnels
import WebServer
import Wire

/// Targets for what tunnels read: the reports of peers, a pasted token, and the start of a downloaded program.
extension FuzzTarget {
    /// A peer's reports must keep their limits, and survive a round trip.
    static let connectorReports = FuzzTarget("connector-reports", maxLength: 1200) {
        let report = ConnectorReport(tunnel: "vps", state: .failed, update: .waiting)
        return [ConnectorMessage(reports: [report], addresses: [.v4(0x0A00_0001), .v6(1, 2)]).bytes]
    } check: { bytes throws(Violation) in
        guard let message = try? ConnectorMessage(decoding: bytes[...]) else { return }
        try require(message.bytes.count <= SealedLink.maxPayloadSize, "\(message) is too long")
        try require((try? ConnectorMessage(decoding: message.bytes[...])) == message, "\(message) changes")
    }

    /// A part lies within its count, and any other path stays as it is.
    static let uploadParts = FuzzTarget("upload-parts", maxLength: 256) {
        [Array("/.bramble/api/site/parts/\(String(repeating: "a", count: 64))/02/3".utf8)]
    } check: { bytes throws(Violation) in
        let whole = String(decoding: bytes, as: UTF8.self)
        var path = whole
        guard let part = UploadPart(removingFrom: &path) else { return try require(path == whole, "the path changes") }
        try require(part.number >= 1 && part.number <= part.count, "\(part) is out of range")
        try require(whole.utf8.starts(with: (path + "/parts/").utf8), "\(path) isn't the start of the path")
    }

    /// A token that is found is one word that is found again, and only an ELF file has a processor.
    static let tunnelInputs = FuzzTarget("tunnel-inputs", maxLength: 4096) {
        let token =
            "eyJhIjoiYWNjb3VudCIsInQiOiIwZDc5ZDFkMy0wMDAwLTQxZDgtOTY3YS03MzlkOTU2YWEzNDciLCJzIjoiYzJWamNtVjBjdz09In0="
        let header: [UInt8] = Processor.elfMagic + [2, 1] + [UInt8](repeating: 0, count: 10) + [2, 0, 183, 0]
        return [Array("cloudflared service install \(token)".utf8), header + [UInt8](repeating: 0, count: 44)]
    } check: { bytes throws(Violation) in
        try require(Processor(elfHeader: bytes) == nil || bytes.starts(with: Processor.elfMagic), "not an ELF file")
        guard let token = CloudflareToken.find(in: String(decoding: bytes, as: UTF8.self)) else { return }
        try require(token.utf8.count <= TunnelSettings.maxTokenSize, "the token is too long")
        try require(CloudflareToken.find(in: token) == token, "the token changes")
    }
}
