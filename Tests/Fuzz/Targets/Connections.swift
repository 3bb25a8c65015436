import Balancing
import LinuxPlatform
import Wire

/// Targets for the lists of client connections, and for the SYNs that the holder keeps.
extension FuzzTarget {
    private static let sampleConnections = [(IPAddress.v4(250), IPAddress.v4(7)), (.v6(1, 250), .v6(2, 7))].map {
        ClientConnection(server: SocketAddress(ip: $0.0, port: 443), client: SocketAddress(ip: $0.1, port: 50000))
    }

    static let connectionPage = FuzzTarget("connection-page", maxLength: 1050) {
        ConnectionPage.pages(of: sampleConnections).filter { !$0.isEmpty }.map(\.encoded)
    } check: { bytes throws(Violation) in
        guard let connections = try? ConnectionPage(encoded: bytes).connections() else { return }
        let again = ConnectionPage.pages(of: connections).flatMap { (try? $0.connections()) ?? [] }
        try require(again.count == connections.count && Set(again) == Set(connections), "\(connections) changes")
    }

    static let tcpSegment = FuzzTarget("tcp-segment", maxLength: 160) {
        sampleConnections.map { TCPSegment(from: $0.client, to: $0.server, sequence: 1, acknowledgment: 2).packet }
    } check: { bytes throws(Violation) in
        guard let segment = try? TCPSegment(packet: bytes[...]) else { return }
        try require((try? TCPSegment(packet: segment.packet[...])) == segment, "\(segment) changes")
    }
}
