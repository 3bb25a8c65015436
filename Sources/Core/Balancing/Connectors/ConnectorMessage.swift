public import Wire

/// What a node with tunnels repeats to the other nodes.
public struct ConnectorMessage: Hashable, Sendable {
    /// The maximum number of addresses in a message. With the reports, they fit into one datagram.
    public static let maxAddresses = 48

    /// The node's complete list of connectors.
    public let reports: [ConnectorReport]
    /// The addresses from which its connectors may reach another node, which must not take them for local clients.
    public let addresses: [IPAddress]

    /// Creates a message, and drops what exceeds the limits.
    public init(reports: [ConnectorReport] = [], addresses: [IPAddress] = []) {
        self.reports = Array(reports.prefix(ConnectorReport.maxPerMessage))
        self.addresses = Array(addresses.prefix(Self.maxAddresses))
    }

    /// Decodes a message. It ignores what a newer version may add: more reports, other states and trailing bytes.
    public init(decoding bytes: ArraySlice<UInt8>) throws(DecodeError) {
        var reader = ByteReader(bytes)
        var reports: [ConnectorReport] = []
        for _ in 0..<Int(try reader.readInteger(UInt8.self)) {
            let tunnel = try reader.readString()
            guard tunnel.utf8.count <= ConnectorReport.maxNameLength else { throw .badValue }
            reports.append(
                ConnectorReport(
                    tunnel: tunnel, state: .init(rawValue: try reader.readInteger()) ?? .connecting,
                    update: .init(rawValue: try reader.readInteger()) ?? .idle,
                    needsAttention: try reader.readInteger(UInt8.self) & 1 != 0))
        }
        var addresses: [IPAddress] = []
        // An older version's message ends here.
        for _ in 0..<Int((try? reader.readInteger(UInt8.self)) ?? 0) {
            let length = Int(try reader.readInteger(UInt8.self))
            guard let address = IPAddress(bytes: Array(try reader.readBytes(length))) else { throw .badValue }
            addresses.append(address)
        }
        self.init(reports: reports, addresses: addresses)
    }

    /// The encoded message.
    public var bytes: [UInt8] {
        var writer = ByteWriter(capacity: 256)
        writer.writeInteger(UInt8(reports.count))
        for report in reports {
            writer.writeString(report.tunnel)
            writer.writeInteger(report.state.rawValue)
            writer.writeInteger(report.update.rawValue)
            writer.writeInteger(UInt8(report.needsAttention ? 1 : 0))
        }
        writer.writeInteger(UInt8(addresses.count))
        return writer.bytes + addresses.map(\.bytes).flatMap { [UInt8($0.count)] + $0 }
    }
}
