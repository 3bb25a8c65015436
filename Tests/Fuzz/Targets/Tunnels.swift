import Balancing
import LinuxPlatform
import Settings

/// Targets for what tunnels read: the reports of peers, a pasted token, and the start of a downloaded program.
extension FuzzTarget {
    /// A peer's reports must keep their limits, and survive a round trip.
    static let connectorReports = FuzzTarget("connector-reports", maxLength: 1200) {
        [ConnectorReport.encodeMessage(of: [ConnectorReport(tunnel: "vps", state: .failed, update: .waiting)])]
    } check: { bytes throws(Violation) in
        guard let reports = try? ConnectorReport.decode(bytes[...]) else { return }
        try require(reports.count <= ConnectorReport.maxPerMessage, "\(reports.count) reports")
        let decoded = try? ConnectorReport.decode(ConnectorReport.encodeMessage(of: reports)[...])
        try require(decoded == reports, "\(reports) changes")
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
        try require(token.utf8.count <= Configuration.Tunnel.maxTokenSize, "the token is too long")
        try require(CloudflareToken.find(in: token) == token, "the token changes")
    }
}
