public import Wire

/// A client's TCP connection to a floating address.
public struct ClientConnection: Hashable, Sendable {
    /// The floating address and port.
    public let server: SocketAddress
    /// The client's address and port.
    public let client: SocketAddress

    /// Creates a connection. Both addresses must have the same IP version.
    public init(server: SocketAddress, client: SocketAddress) { (self.server, self.client) = (server, client) }
}

/// One datagram's part of a node's list of long-lived connections.
///
/// A connection always belongs to the same page, and a page replaces its earlier version as a whole. So only the pages
/// that changed are sent, and the next copy repairs a lost one.
public struct ConnectionPage: Hashable, Sendable {
    /// The number of pages in a list. They hold about 2,700 IPv4 connections, or 900 IPv6 ones.
    public static let count = 16
    private static let maxSize = 1050

    /// The page's position in the list.
    public let index: Int
    /// The wire format: the index, then for each server address a count and the clients' addresses and ports.
    public let encoded: [UInt8]

    /// Whether the page lists no connection.
    public var isEmpty: Bool { encoded.count == 1 }

    /// Spreads connections over ``count`` pages. Those that come first are kept if a page is full.
    public static func pages(of connections: [ClientConnection]) -> [ConnectionPage] {
        var groups = [[ClientConnection]](repeating: [], count: count)
        for connection in connections {
            let port = connection.client.port
            // Linux gives clients even ports.
            groups[Int(port >> 1 ^ UInt16(connection.client.ip.bytes.last ?? 0)) % count].append(connection)
        }
        return groups.enumerated().map { ConnectionPage(index: $0.offset, $0.element) }
    }

    private init(index: Int, _ connections: [ClientConnection]) {
        var groups: [(server: SocketAddress, clients: [SocketAddress])] = []
        var size = 1
        for connection in connections where connection.client.ip.isIPv4 == connection.server.ip.isIPv4 {
            let position = groups.firstIndex { $0.server == connection.server }
            let addressSize = connection.server.ip.isIPv4 ? 6 : 18
            size += position == nil ? 2 * addressSize + 2 : addressSize
            guard size <= Self.maxSize else { break }
            if position == nil { groups.append((connection.server, [])) }
            groups[position ?? groups.count - 1].clients.append(connection.client)
        }
        var writer = ByteWriter(capacity: min(size, Self.maxSize))
        writer.writeInteger(UInt8(index))
        for (server, clients) in groups {
            writer.writeSocketAddress(server)
            writer.writeInteger(UInt8(clients.count))
            for client in clients {
                writer.writeBytes(client.ip.bytes)
                writer.writeInteger(client.port)
            }
        }
        (self.index, encoded) = (index, writer.bytes)
    }

    /// Wraps a received page. Its connections are only decoded when they are needed, which is rare.
    public init(encoded: [UInt8]) throws(DecodeError) {
        guard let index = encoded.first else { throw .truncated }
        guard index < Self.count else { throw .badValue }
        (self.index, self.encoded) = (Int(index), encoded)
    }

    /// Decodes the page's connections.
    public func connections() throws(DecodeError) -> [ClientConnection] {
        var reader = ByteReader(encoded.dropFirst())
        var connections: [ClientConnection] = []
        while reader.readableBytes > 0 {
            let server = try reader.readSocketAddress()
            for _ in 0..<(try reader.readInteger(UInt8.self)) {
                let bytes = try reader.readBytes(server.ip.isIPv4 ? 4 : 16)
                guard let ip = IPAddress(bytes: Array(bytes)) else { throw .badValue }
                connections.append(
                    ClientConnection(server: server, client: SocketAddress(ip: ip, port: try reader.readInteger())))
            }
        }
        return connections
    }
}
